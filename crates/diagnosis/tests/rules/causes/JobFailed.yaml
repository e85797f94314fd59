kind: CronJob
metadata:
  name: backup
  namespace: shop
  managedFields:
  - fieldsV1:
      'f:spec':
        'f:jobTemplate': {'f:spec': {'f:template': {'f:spec': {'f:containers': {'k:{"name":"app"}': {'f:image': {}}}}}}}
    manager: kubectl-set
    operation: Update
    time: '2026-01-01T02:00:00Z'
spec:
  jobTemplate:
    spec: {template: {metadata: {labels: {job-name: ''}}, spec: {containers: [{name: app, image: 'backup:2'}]}}}
  schedule: 50 11 * * *
status: {lastScheduleTime: '2026-01-01T11:50:00Z'}
---
kind: Job
metadata:
  name: backup-1
  namespace: shop
  creationTimestamp: '2025-12-31T11:50:00Z'
  ownerReferences: [{name: backup, kind: CronJob, apiVersion: batch/v1, controller: true, uid: a}]
spec: {template: {metadata: {labels: {job-name: backup-1}}, spec: {containers: [{name: app, image: 'backup:1'}]}}}
status:
  conditions:
  - {type: Complete, reason: BackoffLimitExceeded, status: 'True', lastTransitionTime: '2025-12-31T11:52:00Z'}
---
kind: Job
metadata:
  name: backup-2
  namespace: shop
  creationTimestamp: '2026-01-01T11:50:00Z'
  ownerReferences: [{name: backup, kind: CronJob, apiVersion: batch/v1, controller: true, uid: a}]
spec: {template: {metadata: {labels: {job-name: backup-2}}, spec: {containers: [{name: app, image: 'backup:2'}]}}}
status:
  conditions: [{type: Failed, reason: BackoffLimitExceeded, status: 'True', lastTransitionTime: '2026-01-01T11:52:00Z'}]
