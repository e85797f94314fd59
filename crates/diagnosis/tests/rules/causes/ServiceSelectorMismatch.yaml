kind: Deployment
metadata: {name: cart, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: cart}}
  template: {metadata: {labels: {app: cart}}, spec: {containers: [{name: cart, ports: [{containerPort: 8080}]}]}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Service
metadata: {name: cart, namespace: shop}
spec: {ports: [{port: 8080}], selector: {app: carts}}
