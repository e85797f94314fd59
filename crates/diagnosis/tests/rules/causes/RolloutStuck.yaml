kind: Deployment
metadata: {name: cart, namespace: shop}
spec: {replicas: 2, selector: {}, template: {metadata: {labels: {app: cart}}}}
status:
  conditions:
  - type: Progressing
    reason: ProgressDeadlineExceeded
    status: 'False'
    message: ReplicaSet "cart-7d4b" has timed out progressing.
  readyReplicas: 0
---
kind: Service
metadata: {name: cart, namespace: shop}
spec: {ports: [{port: 80}], selector: {app: cart}}
