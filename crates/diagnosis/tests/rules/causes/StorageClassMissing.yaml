kind: Deployment
metadata: {name: checkout, namespace: shop}
spec: {replicas: 1}
status: {replicas: 1}
---
kind: Pod
metadata:
  name: checkout-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:50:00Z'
  labels: {pod-template-hash: 7d4b}
  ownerReferences: [{name: checkout-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  containers: [{name: app, resources: {requests: {cpu: '2', memory: 4Gi}}}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
status:
  conditions:
  - type: PodScheduled
    reason: Unschedulable
    status: 'False'
    lastTransitionTime: '2026-01-01T11:50:00Z'
    message: '0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims. preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling.'
  phase: Pending
---
kind: PersistentVolumeClaim
metadata: {name: data, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
status: {phase: Pending}
---
kind: StorageClass
metadata: {name: standard}
provisioner: ebs.csi.aws.com
