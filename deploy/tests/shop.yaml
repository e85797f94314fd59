# Healthy workloads. The scenarios create some of them in each namespace, and then break one.
apiVersion: v1
kind: ConfigMap
metadata: {name: web, labels: {part: config}}
data: {MODE: live}
---
apiVersion: v1
kind: Secret
metadata: {name: web, labels: {part: config}}
stringData: {user: shop}
---
apiVersion: v1
kind: Service
metadata: {name: web, labels: {part: config}}
spec:
  type: NodePort
  selector: {app: web, tier: front}
  ports: [{port: 80, targetPort: http}]
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: web, labels: {part: quota}}
spec:
  hard: {pods: "5"}
---
apiVersion: v1
kind: List
items:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, labels: {part: recreate}}
    spec:
      # No old pod remains to show that the previous revision worked.
      strategy: {type: Recreate}
      selector: {matchLabels: {app: web}}
      template: &template
        metadata: {labels: {app: web, tier: front}}
        spec:
          terminationGracePeriodSeconds: 0
          containers:
            - name: app
              image: localhost/busybox:1
              command:
                - sh
                - -c
                - |
                  [ "$MODE" = live ] || { echo "starting"; echo "fatal: unknown mode $MODE"; echo "bye"; exit 1; }
                  [ "$DB_USER" = shop ] || { echo "fatal: unknown account"; exit 1; }
                  echo ok >/tmp/healthz || exit 1
                  exec httpd -f -p 8080 -h /tmp
              env:
                - {name: MODE, valueFrom: {configMapKeyRef: {name: web, key: MODE}}}
                - {name: DB_USER, valueFrom: {secretKeyRef: {name: web, key: user}}}
              ports: [{name: http, containerPort: 8080}]
              readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 5, timeoutSeconds: 5}
              resources: {requests: {cpu: 1m, memory: 8Mi}, limits: {memory: 128Mi}}
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, labels: {part: rolling}}
    spec:
      selector: {matchLabels: {app: web}}
      template: *template
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: web, labels: {part: statefulset}}
    spec:
      serviceName: web
      selector: {matchLabels: {app: web}}
      template: *template
