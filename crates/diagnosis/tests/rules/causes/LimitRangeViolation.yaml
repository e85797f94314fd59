kind: Deployment
metadata: {name: web, namespace: shop}
spec: {template: {spec: {containers: [{name: app, resources: {limits: {cpu: '2'}}}]}}}
status:
  conditions:
  - type: ReplicaFailure
    status: 'True'
    message: 'pods is forbidden: maximum cpu usage per Container is 1, but limit is 2'
---
kind: ResourceQuota
metadata: {name: q, namespace: shop}
status: {hard: {limits.memory: 400Mi}}
---
kind: Log
container: app
namespace: shop
pod: checkout-7d4b-x2x7p
