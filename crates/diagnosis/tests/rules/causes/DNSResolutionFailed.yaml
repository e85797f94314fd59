kind: Deployment
metadata: {name: cart, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec:
  replicas: 1
  selector: {matchLabels: {app: cart}}
  template: {metadata: {labels: {app: cart}}, spec: {containers: [{name: cart, ports: [{containerPort: 8080}]}]}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Service
metadata: {name: cart, namespace: shop}
spec: {clusterIP: 10.96.0.7, ports: [{port: 8080}], selector: {app: cart}}
---
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: app, env: [{name: CART, value: 'cart:8080'}]}], dnsPolicy: Default}
status: {readyReplicas: 1, replicas: 1}
