kind: Deployment
metadata: {name: checkout, namespace: shop}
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
spec: {containers: [{name: app, resources: {requests: {cpu: '2', memory: 64Gi}}}]}
status:
  conditions:
  - type: PodScheduled
    reason: Unschedulable
    status: 'False'
    lastTransitionTime: '2026-01-01T11:50:00Z'
    message: '0/3 nodes are available: 3 Insufficient cpu, 3 Insufficient memory.'
  phase: Pending
---
kind: Node
metadata: {name: main, labels: {kubernetes.io/hostname: main, node-role.kubernetes.io/control-plane: ''}}
spec: {taints: [{effect: NoSchedule, key: node-role.kubernetes.io/control-plane}]}
status: {allocatable: {cpu: '8', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
kind: Node
metadata: {name: one, labels: {disk: hdd, kubernetes.io/hostname: one}}
spec: {}
status: {allocatable: {cpu: '8', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
kind: Node
metadata: {name: two, labels: {disk: hdd, kubernetes.io/hostname: two}}
spec: {}
status: {allocatable: {cpu: '8', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
