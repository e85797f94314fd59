kind: Deployment
metadata: {name: checkout, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec:
  replicas: 1
  selector: {}
  template:
    metadata: {labels: {app: checkout}}
    spec: {containers: [{name: app, ports: [{containerPort: 80}]}, {name: side, args: [nc -lk -p 80]}]}
status: {readyReplicas: 0, replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {app: checkout, pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app, ports: [{containerPort: 80}]}, {name: side, args: [nc -lk -p 80]}], nodeName: one}
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:30:00Z'}
  containerStatuses:
  - name: app
    lastState: {terminated: {exitCode: 1, finishedAt: '2026-01-01T11:58:40Z', startedAt: '2026-01-01T11:58:00Z'}}
    ready: false
    restartCount: 12
    state: {waiting: {reason: CrashLoopBackOff}}
  phase: Running
---
kind: Log
container: app
namespace: shop
pod: checkout-7d4b-x2x7p
previous: |2
  nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)
