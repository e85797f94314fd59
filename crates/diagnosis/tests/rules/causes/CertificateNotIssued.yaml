kind: Ingress
metadata: {name: store, namespace: shop}
spec: {tls: [{secretName: web-tls}]}
---
kind: Event
metadata: {name: a, namespace: shop}
involvedObject: {name: store, namespace: shop, kind: Ingress}
lastTimestamp: '2026-01-01T11:59:00Z'
message: secrets "web-tls" not found
type: Warning
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: web, namespace: shop}
spec: {issuerRef: {name: acme}, secretName: web-tls}
status:
  conditions:
  - {type: Ready, reason: DoesNotExist, status: 'False', lastTransitionTime: '2026-01-01T11:00:00Z', message: ''}
