kind: DaemonSet
metadata: {name: kube-proxy, namespace: kube-system}
status: {currentNumberScheduled: 1, desiredNumberScheduled: 1, numberReady: 0}
---
kind: Pod
metadata:
  name: kube-proxy-x2x7p
  namespace: kube-system
  ownerReferences: [{name: kube-proxy, kind: DaemonSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: kube-proxy}], nodeName: one}
status:
  conditions: [{type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:50:00Z'}]
  containerStatuses:
  - name: kube-proxy
    image: ''
    imageID: ''
    ready: false
    restartCount: 4
    state: {waiting: {reason: CrashLoopBackOff}}
  phase: Running
---
kind: Node
metadata: {name: one, creationTimestamp: '2025-12-01T00:00:00Z'}
spec: {}
status:
  conditions:
  - {type: Ready, status: 'True', lastTransitionTime: '2026-01-01T11:50:00Z', message: kubelet is posting ready status}
