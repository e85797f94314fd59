# The pod of a failed run is deleted, and Opsdeck restarts. Only its log has named the cause.
start:
  - {node: "node-{1..3}"}
  - apply:
      apiVersion: batch/v1
      kind: CronJob
      metadata: {name: export, namespace: billing, uid: uid-export}
      spec:
        schedule: "1 12 * * *"
        jobTemplate:
          spec:
            template:
              spec:
                restartPolicy: Never
                containers: [{name: run, image: "registry.example.com/export:1.0"}]
      status: {lastScheduleTime: "2026-09-23T12:01:00Z"}
at 1m20s:
  - apply:
      apiVersion: batch/v1
      kind: Job
      metadata:
        name: export-29836081
        namespace: billing
        uid: uid-export-29836081
        creationTimestamp: "2026-09-23T12:01:00Z"
        ownerReferences:
          - {apiVersion: batch/v1, kind: CronJob, name: export, uid: uid-export, controller: true}
      spec:
        backoffLimit: 0
        template:
          spec:
            restartPolicy: Never
            containers: [{name: run, image: "registry.example.com/export:1.0"}]
      status:
        failed: 1
        startTime: "2026-09-23T12:01:00Z"
        conditions:
          - type: Failed
            status: "True"
            reason: BackoffLimitExceeded
            message: "Job has reached the specified backoff limit"
            lastTransitionTime: "2026-09-23T12:01:20Z"
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: export-29836081-x7k2p
        namespace: billing
        creationTimestamp: "2026-09-23T12:01:00Z"
        labels: {batch.kubernetes.io/job-name: export-29836081, job-name: export-29836081}
        ownerReferences:
          - apiVersion: batch/v1
            kind: Job
            name: export-29836081
            uid: uid-export-29836081
            controller: true
      spec:
        restartPolicy: Never
        containers: [{name: run, image: "registry.example.com/export:1.0"}]
        nodeName: node-1
      status:
        phase: Failed
        startTime: "2026-09-23T12:01:00Z"
        containerStatuses:
          - name: run
            image: "registry.example.com/export:1.0"
            imageID: ""
            ready: false
            restartCount: 0
            state:
              terminated:
                exitCode: 1
                reason: Error
                startedAt: "2026-09-23T12:01:02Z"
                finishedAt: "2026-09-23T12:01:20Z"
  - print: billing/export-29836081-x7k2p/run
    lines:
      - "Traceback (most recent call last):"
      - '  File "/app/export.py", line 17, in connect'
      - 'psycopg2.OperationalError: FATAL: password authentication failed for user "export"'
at 3m:
  - delete: Pod/billing/export-29836081-x7k2p
at 4m:
  - restart: opsdeck
end: 6m
expect:
  incidents:
    - object: billing/export
      cause: DatabaseAuthenticationFailed
      certainty: likely
      resolved: never
      evidence: 'psycopg2.OperationalError: FATAL: password authentication failed for user "export"'
      errors: 'psycopg2.OperationalError: FATAL: password authentication failed for user "export" at /app/export.py:17'
  pages: []
  proposals: []
