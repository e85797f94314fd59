kind: Pod
metadata:
  name: web-0
  namespace: shop
  ownerReferences: [{name: web, kind: StatefulSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app, resources: {limits: {memory: 64Mi}}}], nodeName: one}
status:
  containerStatuses:
  - name: app
    lastState: {terminated: {reason: OOMKilled, exitCode: 137}}
    ready: false
    restartCount: 12
    state: {waiting: {reason: CrashLoopBackOff}}
  phase: Pending
---
kind: StatefulSet
metadata: {name: web, namespace: shop}
spec: {template: {spec: {containers: [{name: app}]}}}
