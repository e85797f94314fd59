kind: Deployment
metadata: {name: checkout, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec: {replicas: 1}
status: {replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:50:00Z'
  labels: {pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app, resources: {requests: {cpu: '2', memory: 4Gi}}}], schedulerName: volcano}
status: {conditions: [], phase: Pending}
---
kind: Node
metadata: {name: main, labels: {kubernetes.io/hostname: main, node-role.kubernetes.io/control-plane: ''}}
spec: {}
status: {allocatable: {cpu: '8', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
