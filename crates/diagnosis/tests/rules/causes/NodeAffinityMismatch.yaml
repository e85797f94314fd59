kind: Deployment
metadata: {name: checkout, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec:
  replicas: 1
  template:
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]
      containers: []
status: {replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:50:00Z'
  labels: {pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app, resources: {requests: {cpu: '2', memory: 4Gi}}}]}
status:
  conditions:
  - type: PodScheduled
    reason: Unschedulable
    status: 'False'
    lastTransitionTime: '2026-01-01T11:50:00Z'
    message: '0/3 nodes are available: 1 node(s) had untolerated taint {team: data}, 2 node(s) didn''t match Pod''s node affinity/selector.'
  phase: Pending
---
kind: Node
metadata: {name: two, labels: {kubernetes.io/hostname: two}}
spec: {}
status: {allocatable: {cpu: '8', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
---
kind: Node
metadata: {name: one, labels: {kubernetes.io/hostname: one}}
spec: {taints: [{effect: NoSchedule, key: team, value: data}]}
status: {allocatable: {cpu: '8', memory: 16Gi, pods: '110'}, conditions: [{type: Ready, status: 'True'}]}
