# The checkout of one team needs the catalog of another. Only the name of the Service is in its log.
apiVersion: v1
kind: Service
metadata: {name: catalog, namespace: search, labels: {part: cause}}
spec:
  selector: {app: indexer}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: indexer, namespace: search, labels: {part: cause}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: indexer}}
  template:
    metadata: {labels: {app: indexer}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: app
          image: localhost/busybox:1
          command:
            - sh
            - -c
            - |
              [ "$MODE" = live ] || { echo "fatal: unknown mode $MODE"; exit 1; }
              echo ok >/tmp/index.html
              exec httpd -f -p 8080 -h /tmp
          env: [{name: MODE, value: live}]
          readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 2, timeoutSeconds: 5}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: checkout, namespace: shop, labels: {part: client}}
spec:
  selector: {matchLabels: {app: checkout}}
  template:
    metadata: {labels: {app: checkout}}
    spec:
      terminationGracePeriodSeconds: 0
      # The node has no DNS.
      hostAliases: [{ip: CATALOG_IP, hostnames: [catalog.search.svc]}]
      containers:
        - name: app
          image: localhost/busybox:1
          command:
            - sh
            - -c
            - |
              while wget -q -O /dev/null "$CATALOG_URL" 2>/dev/null; do touch /tmp/ready; sleep 1; done
              echo "fatal: cannot connect to catalog.search.svc:80: connection refused"
              exit 1
          env: [{name: CATALOG_URL, value: "http://catalog.search.svc"}]
          readinessProbe: {exec: {command: [test, -e, /tmp/ready]}, periodSeconds: 2, timeoutSeconds: 5}
