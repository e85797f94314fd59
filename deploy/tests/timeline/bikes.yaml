# edge (nginx) → rentals (Gunicorn) → pricing, PostgreSQL and the outside provider of the docks.
# bikes.py replaces the words between two @.
apiVersion: v1
kind: Service
metadata: {name: edge}
spec:
  selector: {app: edge}
  ports: [{port: 80}]
---
apiVersion: v1
kind: Service
metadata: {name: rentals}
spec:
  selector: {app: rentals}
  ports: [{port: 80, targetPort: 8000}]
---
apiVersion: v1
kind: Service
metadata: {name: pricing}
spec:
  selector: {app: pricing}
  ports: [{port: 9000}]
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  selector: {app: db}
  ports: [{port: 5432}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: edge}
data:
  nginx.conf: |
    daemon off;
    error_log stderr warn;
    events {}
    http {
      log_format timed '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent '
                       '"$http_referer" "$http_user_agent" rt=$request_time';
      access_log /dev/stdout timed;
      server {
        location = /healthz { access_log off; return 200; }
        location /v1/ { proxy_pass http://rentals; }
      }
    }
---
apiVersion: v1
kind: ConfigMap
metadata: {name: tariffs}
data: {CURRENCY: EUR, LOG_FORMAT: text}
---
apiVersion: v1
kind: Secret
metadata: {name: db}
stringData: {password: only-for-tests}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: edge}
spec:
  selector: {matchLabels: {app: edge}}
  template:
    metadata: {labels: {app: edge}}
    spec:
      terminationGracePeriodSeconds: 5
      volumes: [{name: config, configMap: {name: edge}}, {name: temporary, emptyDir: {}}]
      containers:
        - name: nginx
          image: localhost/nginx:stable
          command: [nginx, -e, stderr, -c, /etc/edge/nginx.conf]
          ports: [{containerPort: 80}]
          readinessProbe: {httpGet: {path: /healthz, port: 80}, periodSeconds: 3, timeoutSeconds: 10}
          volumeMounts: [{name: config, mountPath: /etc/edge}, {name: temporary, mountPath: /var/lib/nginx}]
          resources: {requests: {cpu: 100m, memory: 32Mi}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 10
      securityContext: {runAsUser: 999, runAsGroup: 999}
      volumes: [{name: data, hostPath: {path: "@DATA@"}}, {name: socket, emptyDir: {}}]
      containers:
        - name: postgres
          image: localhost/postgres:stable
          command:
            - sh
            - -ec
            - |
              if [ ! -d $PGDATA ]; then
                initdb --no-sync --auth-local trust --auth-host md5
                echo "host all all all md5" >>$PGDATA/pg_hba.conf
                postgres --single -F -c password_encryption=md5 postgres >/dev/null <<END
              CREATE ROLE bikes LOGIN PASSWORD '$PASSWORD'
              CREATE DATABASE bikes OWNER bikes
              END
                postgres --single -F bikes >/dev/null <<END
              CREATE TABLE rentals (id serial, rider int, station int, cents int); ALTER TABLE rentals OWNER TO bikes
              END
              fi
              exec postgres -F -h '*' -c shared_buffers=16MB -c log_lock_waits=on
          env:
            - {name: PGDATA, value: /var/lib/postgresql/data}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
          ports: [{containerPort: 5432}]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2, timeoutSeconds: 10}
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql}, {name: socket, mountPath: /var/run/postgresql}]
          resources: {requests: {cpu: 100m, memory: 64Mi}}
