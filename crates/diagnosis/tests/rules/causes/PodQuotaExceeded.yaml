kind: ReplicaSet
metadata:
  name: web-7d4b
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  ownerReferences: [{name: web, kind: Rollout, apiVersion: argoproj.io/v1alpha1, controller: true, uid: a}]
spec: {replicas: 2}
status:
  conditions:
  - type: ReplicaFailure
    status: 'True'
    message: 'pods "web-7d4b-x" is forbidden: exceeded quota: team, requested: pods=1, used: pods=9, limited: pods=9'
  replicas: 0
