apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: web, namespace: shop}
spec: {issuerRef: {name: acme}, secretName: web-tls}
status:
  conditions: [{type: Ready, reason: '', status: 'True', lastTransitionTime: '2026-01-01T11:00:00Z', message: ''}]
  notAfter: '2026-01-10T00:00:00Z'
  renewalTime: '2025-12-10T00:00:00Z'
