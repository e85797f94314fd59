kind: Deployment
metadata: {name: checkout, namespace: shop}
spec:
  replicas: 1
  selector: {}
  template: {metadata: {labels: {app: checkout}}, spec: {containers: [{name: app, image: 'checkout:1'}]}}
status: {readyReplicas: 0, replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:30:00Z'
  labels: {app: checkout, pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app, image: 'checkout:1'}, {name: proxy, image: 'proxy:1.21'}], nodeName: one}
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:30:00Z'}
  containerStatuses:
  - {name: app, ready: true, restartCount: 0, state: {running: {startedAt: '2026-01-01T11:30:00Z'}}}
  - name: proxy
    lastState: {terminated: {exitCode: 1, finishedAt: '2026-01-01T11:58:40Z', startedAt: '2026-01-01T11:58:39Z'}}
    ready: false
    restartCount: 9
    state: {waiting: {reason: CrashLoopBackOff}}
  phase: Running
---
kind: Deployment
metadata: {name: ledger, namespace: bank}
spec:
  replicas: 1
  selector: {}
  template: {metadata: {labels: {app: ledger}}, spec: {containers: [{name: app, image: 'ledger:1'}]}}
status: {readyReplicas: 0, replicas: 1}
---
kind: Pod
metadata:
  name: ledger-7d4b-x2x7p
  namespace: bank
  creationTimestamp: '2026-01-01T11:30:00Z'
  labels: {app: ledger, pod-template-hash: 7d4b}
  ownerReferences: [{name: ledger-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app, image: 'ledger:1'}, {name: proxy, image: 'proxy:1.21'}], nodeName: one}
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:30:00Z'}
  containerStatuses:
  - {name: app, ready: true, restartCount: 0, state: {running: {startedAt: '2026-01-01T11:30:00Z'}}}
  - name: proxy
    lastState: {terminated: {exitCode: 1, finishedAt: '2026-01-01T11:58:40Z', startedAt: '2026-01-01T11:58:39Z'}}
    ready: false
    restartCount: 9
    state: {waiting: {reason: CrashLoopBackOff}}
  phase: Running
