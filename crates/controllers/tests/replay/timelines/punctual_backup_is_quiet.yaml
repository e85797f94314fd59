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
      status: {lastScheduleTime: "2026-09-22T12:01:00Z"}
at 1m5s:
  - {patch: CronJob/shop/backup, with: {status: {lastScheduleTime: "2026-09-23T12:01:00Z"}}}
end: 3m30s
expect:
  incidents: []
  pages: []
  proposals: []
