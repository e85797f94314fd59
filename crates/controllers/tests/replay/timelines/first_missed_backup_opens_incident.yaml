# The Job of yesterday hangs, so that of today does not start.
start:
  - node: node-1
  - apply:
      apiVersion: batch/v1
      kind: CronJob
      metadata: {name: backup, namespace: shop}
      spec:
        schedule: "1 12 * * *"
        concurrencyPolicy: Forbid
        jobTemplate:
          spec:
            template:
              spec: {restartPolicy: Never, containers: [{name: run, image: "restic/restic:0.17"}]}
      status: {lastScheduleTime: "2026-09-22T12:01:00Z", active: [{name: backup-29834641}]}
end: 3m30s
expect:
  incidents:
    - {object: shop/backup, cause: CronJobMissed, at: 3m..3m15s}
  pages: []
  proposals: []
