kind: Deployment
metadata: {name: checkout, namespace: shop}
spec: {replicas: 1, selector: {}, template: {metadata: {labels: {app: checkout}}, spec: {containers: [{name: app}]}}}
status: {readyReplicas: 0, replicas: 1}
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
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:55:00Z'}
  containerStatuses: [{name: app, ready: false, restartCount: 0, state: {running: {startedAt: '2026-01-01T11:55:00Z'}}}]
  phase: Running
---
kind: Log
container: app
namespace: shop
pod: checkout-7d4b-x2x7p
previous: |2
  java.sql.SQLException: ORA-28000: The account is locked.
---
kind: Deployment
metadata: {name: ledger, namespace: bank}
spec: {replicas: 1, selector: {}, template: {metadata: {labels: {app: ledger}}, spec: {containers: [{name: app}]}}}
status: {readyReplicas: 0, replicas: 1}
---
kind: Pod
metadata:
  name: ledger-7d4b-x2x7p
  namespace: bank
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {app: ledger, pod-template-hash: 7d4b}
  ownerReferences: [{name: ledger-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app}], nodeName: one}
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:55:00Z'}
  containerStatuses: [{name: app, ready: false, restartCount: 0, state: {running: {startedAt: '2026-01-01T11:55:00Z'}}}]
  phase: Running
---
kind: Log
container: app
namespace: bank
pod: ledger-7d4b-x2x7p
previous: |2
  oracledb.exceptions.DatabaseError: ORA-28000: The account is locked.
