kind: Node
metadata: {name: one, labels: {}}
spec: {}
status: {conditions: [{type: Ready, status: 'True'}]}
---
kind: Pod
metadata:
  name: web-7d4b-x
  namespace: shop
  creationTimestamp: '2026-01-01T11:55:00Z'
  labels: {app: web, pod-template-hash: 7d4b}
spec: {containers: [{name: app}], nodeSelector: {disk: ssd}}
status:
  conditions:
  - type: PodScheduled
    reason: Unschedulable
    status: 'False'
    lastTransitionTime: '2026-01-01T11:55:00Z'
    message: '0/1 nodes are available: 1 node(s) didn''t match Pod''s node affinity/selector.'
  phase: Pending
