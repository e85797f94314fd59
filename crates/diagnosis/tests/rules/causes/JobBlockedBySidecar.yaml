kind: CronJob
metadata: {name: report, namespace: shop, creationTimestamp: '2025-06-01T08:00:00Z'}
spec: {jobTemplate: {spec: {template: {spec: {containers: [{name: report}]}}}}, schedule: 0 * * * *}
status: {lastScheduleTime: '2026-01-01T11:00:00Z'}
---
kind: Job
metadata:
  name: report-11
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  ownerReferences: [{name: report, kind: CronJob, apiVersion: batch/v1, controller: true, uid: a}]
spec: {template: {spec: {containers: [{name: report}]}}}
status: {conditions: []}
---
kind: Pod
metadata:
  name: report-11-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  ownerReferences: [{name: report-11, kind: Job, apiVersion: batch/v1, controller: true, uid: a}]
spec: {containers: [{name: report}, {name: mesh}], nodeName: one}
status:
  containerStatuses:
  - {name: mesh, ready: true, state: {running: {}}}
  - {name: report, state: {terminated: {exitCode: 0, finishedAt: '2026-01-01T11:05:00Z'}}}
  phase: Running
