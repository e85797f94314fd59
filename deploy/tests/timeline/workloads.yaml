# The team's own programs. They are apart from bikes.yaml, because deploys/chart can take their place.
apiVersion: apps/v1
kind: Deployment
metadata: {name: rentals}
spec:
  replicas: 2
  selector: {matchLabels: {app: rentals}}
  strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}
  template:
    metadata: {labels: {app: rentals}}
    spec:
      terminationGracePeriodSeconds: 10
      hostAliases: [{ip: "@PROVIDER_IP@", hostnames: ["@PROVIDER_HOST@"]}]
      containers:
        - name: rentals
          image: localhost/rentals:3.2.0
          command: [gunicorn, --bind, ":8000", --threads, "8", rentals]
          env:
            - {name: LOG_FORMAT, value: json}
            - {name: PRICING_URL, value: "http://pricing:9000"}
            - {name: DOCKS_URL, value: "http://@PROVIDER_HOST@"}
            - {name: PGHOST, value: db}
            - {name: PGUSER, value: bikes}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
          ports: [{containerPort: 8000}]
          readinessProbe: {httpGet: {path: /healthz, port: 8000}, periodSeconds: 3, timeoutSeconds: 10}
          lifecycle: {preStop: {sleep: {seconds: 4}}}
          resources: {requests: {cpu: 100m, memory: 64Mi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: pricing}
spec:
  selector: {matchLabels: {app: pricing}}
  strategy: {type: Recreate}
  template:
    metadata: {labels: {app: pricing}}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: pricing
          image: localhost/pricing:1.8.2
          command: [python3, pricing.py]
          envFrom: [{configMapRef: {name: tariffs}}]
          ports: [{containerPort: 9000}]
          readinessProbe: {tcpSocket: {port: 9000}, periodSeconds: 2, timeoutSeconds: 10}
          resources: {requests: {cpu: 100m, memory: 32Mi}, limits: {memory: 192Mi}}
