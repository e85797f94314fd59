kind: Deployment
metadata: {name: checkout, namespace: shop}
spec: {replicas: 1}
status: {replicas: 0}
---
kind: ReplicaSet
metadata:
  name: checkout-7d4b
  namespace: shop
  ownerReferences: [{name: checkout, kind: Deployment, apiVersion: apps/v1, controller: true, uid: a}]
spec: {replicas: 1}
status:
  conditions:
  - type: ReplicaFailure
    status: 'True'
    lastTransitionTime: '2026-01-01T11:50:00Z'
    message: 'pods "checkout-7d4b-" is forbidden: unable to validate against any security context constraint: [fsGroup: Invalid value: []int64{185}]'
  replicas: 0
