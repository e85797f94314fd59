kind: Job
metadata: {name: import, namespace: shop, creationTimestamp: '2026-01-01T11:00:00Z'}
spec: {template: {}}
status: {}
