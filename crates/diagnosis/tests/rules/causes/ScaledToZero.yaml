kind: Deployment
metadata: {name: cart, namespace: shop}
spec: {replicas: 0, selector: {}, template: {metadata: {labels: {app: cart}}}}
status: {conditions: [], readyReplicas: 0}
---
kind: Service
metadata: {name: kube-dns, namespace: shop}
spec: {ports: [{port: 80}], selector: {app: cart}}
