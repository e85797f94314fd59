kind: Pod
metadata:
  name: db-0
  namespace: shop
  creationTimestamp: '2026-01-01T11:59:00Z'
  ownerReferences: [{name: db, kind: StatefulSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: db}], nodeName: one}
status: {reason: SysctlForbidden, message: 'Pod was rejected: forbidden sysctl: "kernel.msgmax"', phase: Failed}
