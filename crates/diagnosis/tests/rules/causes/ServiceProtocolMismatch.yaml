kind: Deployment
metadata: {name: cart, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: cart}}
  template: {metadata: {labels: {app: cart}}, spec: {containers: [{name: cart, ports: [{containerPort: 514}]}]}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Service
metadata: {name: cart, namespace: shop}
spec: {ports: [{name: syslog, port: 514, protocol: UDP}], selector: {app: cart}}
