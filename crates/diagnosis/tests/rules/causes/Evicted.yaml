kind: Deployment
metadata: {name: checkout, namespace: shop}
spec: {replicas: 1, selector: {}, template: {metadata: {labels: {app: checkout}}, spec: {containers: [{name: app}]}}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {app: checkout, pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app}], nodeName: one}
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'True', lastTransitionTime: '2026-01-01T11:30:00Z'}
  containerStatuses: [{name: app, ready: true, restartCount: 0, state: {running: {startedAt: '2026-01-01T11:59:00Z'}}}]
  phase: Running
---
kind: Event
metadata: {name: 'Evicted-11:58:00', namespace: shop}
involvedObject: {name: checkout-7d4b-gone1, namespace: shop, kind: Pod, fieldPath: 'spec.containers{app}'}
lastTimestamp: '2026-01-01T11:58:00Z'
message: 'Usage of EmptyDir volume "cache" exceeds the limit "500Mi". '
reason: Evicted
type: Warning
