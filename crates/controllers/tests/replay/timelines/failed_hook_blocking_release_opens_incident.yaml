# The migration that Helm runs before an upgrade fails. The old release still serves.
start:
  - {node: "node-{1..3}"}
  - {deployment: shop/orders, replicas: 2}
at 1m:
  - apply:
      apiVersion: batch/v1
      kind: Job
      metadata:
        name: orders-migrate
        namespace: shop
        uid: uid-orders-migrate
        creationTimestamp: "2026-09-23T12:00:40Z"
        labels: {app.kubernetes.io/managed-by: Helm, app.kubernetes.io/instance: orders}
        annotations:
          helm.sh/hook: "pre-install,pre-upgrade"
          helm.sh/hook-delete-policy: before-hook-creation
      spec:
        backoffLimit: 0
        template:
          spec:
            restartPolicy: Never
            containers: [{name: run, image: "registry.example.com/orders:2.0"}]
      status:
        failed: 1
        startTime: "2026-09-23T12:00:40Z"
        conditions:
          - type: Failed
            status: "True"
            reason: BackoffLimitExceeded
            message: "Job has reached the specified backoff limit"
            lastTransitionTime: "2026-09-23T12:01:00Z"
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: orders-migrate-x7k2p
        namespace: shop
        creationTimestamp: "2026-09-23T12:00:40Z"
        labels: {batch.kubernetes.io/job-name: orders-migrate, job-name: orders-migrate}
        ownerReferences:
          - apiVersion: batch/v1
            kind: Job
            name: orders-migrate
            uid: uid-orders-migrate
            controller: true
      spec:
        restartPolicy: Never
        containers: [{name: run, image: "registry.example.com/orders:2.0"}]
        nodeName: node-1
      status:
        phase: Failed
        startTime: "2026-09-23T12:00:40Z"
        containerStatuses:
          - name: run
            image: "registry.example.com/orders:2.0"
            imageID: ""
            ready: false
            restartCount: 0
            state:
              terminated:
                exitCode: 1
                reason: Error
                startedAt: "2026-09-23T12:00:42Z"
                finishedAt: "2026-09-23T12:01:00Z"
end: 3m30s
expect:
  incidents:
    - {object: shop/orders-migrate, at: 1m..3m20s}
  pages: []
  proposals:
    - {object: shop/orders-migrate, actions: RetryJob}
