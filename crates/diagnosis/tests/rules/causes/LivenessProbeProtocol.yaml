kind: Deployment
metadata: {name: checkout, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec:
  replicas: 1
  selector: {}
  template:
    metadata: {labels: {app: checkout}}
    spec: {containers: [{name: app, livenessProbe: {httpGet: {path: /, port: 5050}}, ports: [{containerPort: 5050}]}]}
status: {readyReplicas: 0, replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {app: checkout, pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  containers: [{name: app, livenessProbe: {httpGet: {path: /, port: 5050}}, ports: [{containerPort: 5050}]}]
  nodeName: one
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:30:00Z'}
  containerStatuses:
  - name: app
    lastState: {terminated: {exitCode: 137, finishedAt: '2026-01-01T11:58:40Z', startedAt: '2026-01-01T11:58:00Z'}}
    ready: false
    restartCount: 12
    state: {waiting: {reason: CrashLoopBackOff}}
  phase: Running
---
kind: Event
metadata: {name: 'Unhealthy-11:58:30', namespace: shop}
involvedObject: {name: checkout-7d4b-x2x7p, namespace: shop, kind: Pod, fieldPath: 'spec.containers{app}'}
lastTimestamp: '2026-01-01T11:58:30Z'
message: 'Liveness probe failed: Get "http://10.0.0.1:5050/": net/http: HTTP/1.x transport connection broken: malformed HTTP response "\x00\x00\x06\x04"'
reason: Unhealthy
type: Warning
---
kind: Event
metadata: {name: 'Killing-11:58:30', namespace: shop}
involvedObject: {name: checkout-7d4b-x2x7p, namespace: shop, kind: Pod, fieldPath: 'spec.containers{app}'}
lastTimestamp: '2026-01-01T11:58:30Z'
message: 'Container app failed liveness probe, will be restarted'
reason: Killing
type: Warning
