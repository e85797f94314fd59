kind: Deployment
metadata: {name: checkout, namespace: shop}
spec:
  replicas: 1
  selector: {}
  template: {metadata: {labels: {app: checkout}}, spec: {containers: [{name: app, image: 'redis:7'}]}}
status: {readyReplicas: 0, replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {app: checkout, pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app, image: 'redis:7'}], nodeName: one}
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:30:00Z'}
  containerStatuses:
  - name: app
    ready: false
    restartCount: 0
    state: {waiting: {reason: ErrImagePull, message: 'short-name "redis:7" did not resolve to an alias'}}
  phase: Running
