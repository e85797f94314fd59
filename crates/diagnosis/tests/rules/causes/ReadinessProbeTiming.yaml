kind: Deployment
metadata: {name: checkout, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec:
  replicas: 1
  selector: {}
  template:
    metadata: {labels: {app: checkout}}
    spec: {containers: [{name: app, readinessProbe: {httpGet: {port: 8080}, initialDelaySeconds: 3600}}]}
status: {readyReplicas: 0, replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {app: checkout, pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app, readinessProbe: {httpGet: {port: 8080}, initialDelaySeconds: 3600}}], nodeName: one}
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:30:00Z'}
  containerStatuses: [{name: app, ready: false, restartCount: 0, state: {running: {startedAt: '2026-01-01T11:57:00Z'}}}]
  phase: Running
