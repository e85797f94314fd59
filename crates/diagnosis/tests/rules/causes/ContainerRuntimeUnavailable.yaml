kind: Node
metadata: {name: one, creationTimestamp: '2025-12-01T00:00:00Z'}
spec: {}
status:
  conditions:
  - type: Ready
    status: 'False'
    lastTransitionTime: '2026-01-01T11:50:00Z'
    message: '[container runtime is down, PLEG is not healthy: pleg was last seen active 3m12s ago; threshold is 3m0s, network state unknown]'
