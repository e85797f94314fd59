kind: Deployment
metadata: {name: checkout, namespace: shop}
spec: {replicas: 1}
status: {replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:20:00Z'
  labels: {pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  containers: [{name: app, resources: {requests: {cpu: '2', memory: 4Gi}}}]
  schedulingGates: [{name: example.com/quota}]
status: {conditions: [{type: PodScheduled, reason: SchedulingGated, status: 'False'}], phase: Pending}
