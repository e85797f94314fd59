apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web, namespace: shop}
spec: {parentRefs: [{name: edge}]}
status:
  parents:
  - conditions:
    - type: ResolvedRefs
      reason: BackendNotFound
      status: 'False'
      lastTransitionTime: '2026-01-01T11:00:00Z'
      message: no Service web
    parentRef: {name: edge}
