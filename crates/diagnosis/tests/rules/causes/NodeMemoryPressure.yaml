kind: Node
metadata: {name: one, creationTimestamp: '2025-12-01T00:00:00Z'}
spec: {}
status:
  conditions:
  - type: MemoryPressure
    status: 'True'
    lastTransitionTime: '2026-01-01T11:50:00Z'
    message: kubelet has insufficient memory available
