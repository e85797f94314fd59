kind: Deployment
metadata: {name: checkout, namespace: shop}
spec:
  replicas: 1
  template: {spec: {containers: [], volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}
status: {replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:50:00Z'
  labels: {pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  containers: [{name: app, resources: {requests: {cpu: '2', memory: 4Gi}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
status:
  conditions:
  - type: PodScheduled
    reason: Unschedulable
    status: 'False'
    lastTransitionTime: '2026-01-01T11:50:00Z'
    message: '0/1 nodes are available: 1 node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod.'
  phase: Pending
---
kind: Pod
metadata: {name: checkout-5c9d-k8s2p, namespace: shop, labels: {pod-template-hash: 5c9d}}
spec: {containers: [{name: app}], nodeName: one}
status: {conditions: [{type: Ready, status: 'True'}], phase: Running}
