kind: CronJob
metadata: {name: report, creationTimestamp: '2026-01-01T11:00:00Z'}
spec: {jobTemplate: {}, schedule: 0 3 * * *, timeZone: Europe/Munich}
