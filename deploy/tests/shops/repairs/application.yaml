# gateway (nginx) → carts → Redis. application.py replaces the words between two @.
apiVersion: v1
kind: Service
metadata: {name: gateway}
spec:
  selector: {app: gateway}
  ports: [{port: 80}]
---
apiVersion: v1
kind: Service
metadata: {name: carts}
spec:
  selector: {app: carts}
  ports: [{port: 8000}]
---
apiVersion: v1
kind: Service
metadata: {name: redis}
spec:
  selector: {app: redis}
  ports: [{port: 6379}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: gateway}
data:
  routes.conf: |
    location = /healthz { access_log off; return 200; }
    location /api/ { proxy_pass http://carts:8000; }
  nginx.conf: |
    daemon off;
    error_log stderr warn;
    events {}
    http {
      access_log /dev/stdout;
      proxy_connect_timeout 1s;
      server { include routes.conf; }
    }
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings-eu}
data: {CURRENCY: EUR, FLUSH_INTERVAL_MS: "3"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: flags}
data: {flags.json: '{"loyaltyPoints": false}'}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: gateway}
spec:
  selector: {matchLabels: {app: gateway}}
  template:
    metadata: {labels: {app: gateway}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: config, configMap: {name: gateway}}]
      containers:
        - name: gateway
          image: localhost/nginx:stable
          command: [nginx, -e, stderr, -c, /etc/gateway/nginx.conf]
          ports: [{containerPort: 80}]
          readinessProbe: {httpGet: {path: /healthz, port: 80}, periodSeconds: 4, timeoutSeconds: 10}
          volumeMounts: [{name: config, mountPath: /etc/gateway}]
          resources: {requests: {cpu: 10m, memory: 32Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: carts}
spec:
  replicas: 1
  selector: {matchLabels: {app: carts}}
  template:
    metadata: {labels: {app: carts}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: flags, configMap: {name: flags}}]
      containers:
        - name: carts
          image: localhost/carts:1.0.0
          command: [python3, carts.py]
          envFrom: [{configMapRef: {name: settings-eu}}]
          env: [{name: REDIS_ADDRESS, value: "redis:6379"}, {name: LOG_FORMAT, value: "@LOG_FORMAT@"}]
          ports: [{containerPort: 8000}]
          readinessProbe: {httpGet: {path: /healthz, port: 8000}, periodSeconds: 4, timeoutSeconds: 10}
          volumeMounts: [{name: flags, mountPath: /etc/carts}]
          resources: {requests: {cpu: 10m, memory: 32Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: redis}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: redis
          image: localhost/redis:stable
          command: [redis-server, --protected-mode, "no", --hz, "1"]
          args: [--maxmemory-policy, noeviction]
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 4, timeoutSeconds: 10}
          resources: {requests: {cpu: 10m, memory: 32Mi}}
