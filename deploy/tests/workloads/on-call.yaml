# It was never ready, so there is nothing to set back.
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker}
spec:
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: app
          image: localhost/busybox:1
          command: [sh, -c, 'for n in $(seq 9999); do echo "round $n"; echo "signing in with $DB_PASSWORD"; sleep 1; done']
          env: [{name: DB_PASSWORD, value: swordfish}]
          readinessProbe: {exec: {command: [test, -f, /tmp/ready]}, periodSeconds: 3, timeoutSeconds: 5}
---
# Names the Service of ../shop.yaml.
apiVersion: apps/v1
kind: Deployment
metadata: {name: front}
spec:
  selector: {matchLabels: {app: front}}
  template:
    metadata: {labels: {app: front}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
        - name: app
          image: localhost/busybox:1
          command: [sleep, "9999"]
          env: [{name: WEB_URL, value: "http://web"}]
