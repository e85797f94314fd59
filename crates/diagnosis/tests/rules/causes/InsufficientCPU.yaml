kind: Deployment
metadata: {name: checkout, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec:
  replicas: 1
  selector: {}
  template: {metadata: {labels: {app: checkout}}, spec: {containers: [{name: app, resources: {requests: {cpu: '64'}}}]}}
status: {readyReplicas: 0, replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {app: checkout, pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app, resources: {requests: {cpu: '64'}}}]}
status:
  conditions:
  - {type: PodScheduled, status: 'False', message: '0/1 nodes are available: 1 Insufficient cpu.'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:30:00Z'}
  containerStatuses: [{name: app, ready: false}]
  phase: Pending
---
kind: Node
metadata: {name: one, labels: {disk: fast}}
status: {allocatable: {cpu: '4', memory: 8Gi}, conditions: [{type: Ready, status: 'True'}]}
---
kind: Log
container: app
namespace: shop
pod: checkout-7d4b-x2x7p
