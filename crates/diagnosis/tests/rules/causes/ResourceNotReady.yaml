apiVersion: example.com/v1
kind: Queue
metadata: {name: orders, namespace: shop}
status:
  conditions: [{type: NotReady, reason: '', status: 'True', lastTransitionTime: '2026-01-01T11:00:00Z', message: ''}]
