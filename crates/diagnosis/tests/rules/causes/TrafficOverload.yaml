kind: Deployment
metadata: {name: checkout, namespace: shop}
spec:
  replicas: 1
  selector: {}
  template:
    metadata: {labels: {app: checkout}}
    spec:
      containers: [{name: app, livenessProbe: {httpGet: {port: 8080}}, startupProbe: {httpGet: {port: 8080}}}]
status: {replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {app: checkout, pod-template-hash: 7d4b}
  ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: checkout-7d4b, uid: a, controller: true}]
spec:
  nodeName: one
  containers: [{name: app, livenessProbe: {httpGet: {port: 8080}}, startupProbe: {httpGet: {port: 8080}}}]
status:
  phase: Running
  conditions: [{type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:58:00Z'}]
  containerStatuses:
  - name: app
    ready: false
    restartCount: 2
    state: {waiting: {reason: CrashLoopBackOff}}
    lastState: {terminated: {exitCode: 137, startedAt: '2026-01-01T11:58:10Z', finishedAt: '2026-01-01T11:59:30Z'}}
---
kind: Event
metadata: {name: a, namespace: shop}
involvedObject: {kind: Pod, namespace: shop, name: checkout-7d4b-x2x7p, fieldPath: 'spec.containers{app}'}
type: Warning
reason: Unhealthy
message: 'Startup probe failed: dial tcp 10.0.0.1:8080: connect: connection refused'
lastTimestamp: '2026-01-01T11:58:12Z'
---
kind: Event
metadata: {name: b, namespace: shop}
involvedObject: {kind: Pod, namespace: shop, name: checkout-7d4b-x2x7p, fieldPath: 'spec.containers{app}'}
type: Warning
reason: Unhealthy
message: 'Liveness probe failed: Get "http://10.0.0.1:8080/": context deadline exceeded'
lastTimestamp: '2026-01-01T11:59:00Z'
---
kind: Series
resource: {name: checkout, namespace: shop, kind: Deployment}
signal: requests_per_second
points:
- ['2026-01-01T11:55:00Z', 4]
- ['2026-01-01T11:55:30Z', 4]
- ['2026-01-01T11:56:00Z', 4]
- ['2026-01-01T11:56:30Z', 4]
- ['2026-01-01T11:57:00Z', 38]
- ['2026-01-01T11:57:30Z', 41]
- ['2026-01-01T11:58:00Z', 40]
- ['2026-01-01T11:58:30Z', 12]
