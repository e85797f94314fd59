kind: Pod
metadata: {name: cart, namespace: shop, labels: {app: cart}}
spec: {containers: [{name: cart, args: [], ports: [{containerPort: 80}]}]}
status: {conditions: [{type: Ready, status: 'True'}], phase: Running}
---
kind: Service
metadata: {name: cart, namespace: shop}
spec: {ports: [{port: 80, targetPort: 9090}], selector: {app: cart}}
