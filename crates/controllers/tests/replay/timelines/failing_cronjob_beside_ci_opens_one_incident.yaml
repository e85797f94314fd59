# Two runs of a CronJob fail in a row. A single test run that fails beside them is no incident.
start:
  - {node: "node-{1..3}"}
  - apply:
      apiVersion: batch/v1
      kind: CronJob
      metadata: {name: export, namespace: billing, uid: uid-export}
      spec:
        schedule: "1-59/2 * * * *"
        jobTemplate:
          spec:
            template:
              spec:
                restartPolicy: Never
                containers: [{name: run, image: "registry.example.com/export:1.0"}]
      status: {lastScheduleTime: "2026-09-23T11:59:00Z", lastSuccessfulTime: "2026-09-23T11:59:20Z"}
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
  - {patch: CronJob/billing/export, with: {status: {lastScheduleTime: "2026-09-23T12:01:00Z"}}}
  - apply:
      apiVersion: batch/v1
      kind: Job
      metadata:
        name: smoke-test
        namespace: billing
        uid: uid-smoke-test
        creationTimestamp: "2026-09-23T12:01:00Z"
      spec:
        backoffLimit: 0
        template: {spec: {restartPolicy: Never, containers: [{name: run, image: "python:3.12"}]}}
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
        name: smoke-test-x7k2p
        namespace: billing
        creationTimestamp: "2026-09-23T12:01:00Z"
        labels: {batch.kubernetes.io/job-name: smoke-test, job-name: smoke-test}
        ownerReferences:
          - apiVersion: batch/v1
            kind: Job
            name: smoke-test
            uid: uid-smoke-test
            controller: true
      spec:
        restartPolicy: Never
        containers: [{name: run, image: "python:3.12"}]
        nodeName: node-1
      status:
        phase: Failed
        startTime: "2026-09-23T12:01:00Z"
        containerStatuses:
          - name: run
            image: "python:3.12"
            imageID: ""
            ready: false
            restartCount: 0
            state:
              terminated:
                exitCode: 1
                reason: Error
                startedAt: "2026-09-23T12:01:02Z"
                finishedAt: "2026-09-23T12:01:20Z"
at 3m20s:
  - apply:
      apiVersion: batch/v1
      kind: Job
      metadata:
        name: export-29836083
        namespace: billing
        uid: uid-export-29836083
        creationTimestamp: "2026-09-23T12:03:00Z"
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
        startTime: "2026-09-23T12:03:00Z"
        conditions:
          - type: Failed
            status: "True"
            reason: BackoffLimitExceeded
            message: "Job has reached the specified backoff limit"
            lastTransitionTime: "2026-09-23T12:03:20Z"
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: export-29836083-x7k2p
        namespace: billing
        creationTimestamp: "2026-09-23T12:03:00Z"
        labels: {batch.kubernetes.io/job-name: export-29836083, job-name: export-29836083}
        ownerReferences:
          - apiVersion: batch/v1
            kind: Job
            name: export-29836083
            uid: uid-export-29836083
            controller: true
      spec:
        restartPolicy: Never
        containers: [{name: run, image: "registry.example.com/export:1.0"}]
        nodeName: node-1
      status:
        phase: Failed
        startTime: "2026-09-23T12:03:00Z"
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
                startedAt: "2026-09-23T12:03:02Z"
                finishedAt: "2026-09-23T12:03:20Z"
  - {patch: CronJob/billing/export, with: {status: {lastScheduleTime: "2026-09-23T12:03:00Z"}}}
end: 4m50s
expect:
  incidents:
    - {object: billing/export, at: 1m20s..4m40s}
  pages: []
  proposals: []
