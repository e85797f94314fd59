kind: Node
metadata: {name: one, creationTimestamp: '2025-12-01T00:00:00Z'}
spec: {unschedulable: true}
status: {conditions: [{type: Ready, status: 'True', lastTransitionTime: '2026-01-01T11:50:00Z', message: ''}]}
---
kind: Pod
metadata: {name: cart, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
status:
  conditions: [{type: PodScheduled, status: 'False', message: '0/1 nodes are available: 1 node(s) were unschedulable.'}]
  phase: Pending
---
kind: Pod
metadata: {name: search, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
status:
  conditions: [{type: PodScheduled, status: 'False', message: '0/1 nodes are available: 1 node(s) were unschedulable.'}]
  phase: Pending
