kind: Node
metadata: {name: a-1, labels: {topology.kubernetes.io/zone: eu-west-1a}}
status:
  conditions:
  - {type: Ready, status: Unknown, reason: NodeStatusUnknown, message: Kubelet stopped posting node status., lastTransitionTime: '2026-01-01T11:55:00Z'}
---
kind: Node
metadata: {name: a-2, labels: {topology.kubernetes.io/zone: eu-west-1a}}
status:
  conditions:
  - {type: Ready, status: Unknown, reason: NodeStatusUnknown, message: Kubelet stopped posting node status., lastTransitionTime: '2026-01-01T11:55:00Z'}
---
kind: Node
metadata: {name: b-1, labels: {topology.kubernetes.io/zone: eu-west-1b}}
status:
  conditions:
  - {type: Ready, status: 'True'}
