apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web, namespace: shop}
spec: {parentRefs: [{name: edge}]}
status:
  parents:
  - conditions: [{type: Accepted, reason: '', status: 'True', lastTransitionTime: '2026-01-01T11:00:00Z', message: ''}]
    parentRef: {name: edge}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge, namespace: shop}
status:
  conditions:
  - type: Programmed
    reason: AddressNotAssigned
    status: 'False'
    lastTransitionTime: '2026-01-01T11:00:00Z'
    message: ''
