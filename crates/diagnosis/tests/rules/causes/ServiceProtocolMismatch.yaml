kind: Deployment
metadata: {name: cart, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: cart}}
  template: {metadata: {labels: {app: cart}}, spec: {containers: [{name: cart, ports: [{containerPort: 514, name: syslog}]}]}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Service
metadata: {name: cart, namespace: shop}
spec: {ports: [{name: syslog, port: 514, targetPort: syslog, protocol: UDP}], selector: {app: cart}}
