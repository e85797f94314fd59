apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.metrics.example.com}
spec: {service: {name: api, namespace: shop}}
status:
  conditions:
  - {type: Available, reason: ServiceNotFound, status: 'False', lastTransitionTime: '2026-01-01T11:00:00Z', message: ''}
---
kind: Namespace
metadata: {name: old, deletionTimestamp: '2026-01-01T11:00:00Z'}
status:
  conditions:
  - type: NamespaceDeletionDiscoveryFailure
    status: 'True'
    message: 'unable to retrieve the complete list of server APIs: metrics.example.com/v1: stale GroupVersion discovery'
