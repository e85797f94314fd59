# Fifteen ordinary minutes with 30 nodes and over 500 pods: deploys, node upgrades, reclaimed spot
# nodes, failed CI runs, previews and slow starters.
start:
  - {node: "a-{1..9}", zone: eu-west-1a, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "b-{1..9}", zone: eu-west-1b, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "c-{1..9}", zone: eu-west-1c, labels: {eks.amazonaws.com/nodegroup: general}}
  - node: "spot-{1..3}"
    zone: eu-west-1c
    labels: {karpenter.sh/capacity-type: spot, karpenter.sh/nodepool: spot}
  - {deployment: "erp/java-{1..4}", replicas: 3, startup: 2m30s, nodes: "a-1, b-5, c-5"}
  - {deployment: erp/wiki, startup: 1m40s, nodes: "a-2, b-2"}
  - {deployment: "media/encoder-{1..2}", replicas: 3, nodes: "spot-1, b-6, c-6"}
  - {deployment: "media/encoder-{3..4}", replicas: 3, nodes: "spot-2, b-7, c-7"}
  - {deployment: media/encoder-5, replicas: 3, nodes: "spot-3, b-8, c-8"}
  - {deployment: "team-{1..18}/app-{1..10}", replicas: 3, nodes: "a-{1..9}, b-{1..9}, c-{1..9}"}
at 30s:
  - {rollout: "team-{1..6}/app-1", image: "registry.example.com/app-1:1.1"}
  - {rollout: erp/java-1, image: "registry.example.com/java-1:1.1"}
at 1m:
  - {deployment: pr-101/postgres, startup: 35s, nodes: c-9}
  - patch: Deployment/pr-101/postgres
    with:
      spec:
        template:
          spec:
            containers:
              - name: app
                image: "postgres:16.4"
                ports: [{containerPort: 5432, protocol: TCP}]
                readinessProbe: {exec: {command: [pg_isready]}}
  - patch: Service/pr-101/postgres
    with: {spec: {ports: [{port: 5432, targetPort: 5432, protocol: TCP}]}}
  - {deployment: pr-101/web, env: {PGHOST: postgres}, nodes: c-9}
  - crash: pr-101/web
    for: 36s
    lines:
      - 'psycopg2.OperationalError: connection to server at "postgres" (10.96.8.4), port 5432 failed: Connection refused'
      - "\tIs the server running on that host and accepting TCP/IP connections?"
at 1m30s:
  - {drain: a-1}
at 2m:
  - apply:
      apiVersion: batch/v1
      kind: Job
      metadata:
        name: unit-tests-8812
        namespace: ci
        uid: uid-unit-tests-8812
        creationTimestamp: "2026-09-23T12:01:40Z"
      spec:
        backoffLimit: 0
        template: {spec: {restartPolicy: Never, containers: [{name: run, image: "golang:1.23"}]}}
      status:
        failed: 1
        startTime: "2026-09-23T12:01:40Z"
        conditions:
          - type: Failed
            status: "True"
            reason: BackoffLimitExceeded
            message: "Job has reached the specified backoff limit"
            lastTransitionTime: "2026-09-23T12:02:00Z"
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: unit-tests-8812-x7k2p
        namespace: ci
        creationTimestamp: "2026-09-23T12:01:40Z"
        labels: {batch.kubernetes.io/job-name: unit-tests-8812, job-name: unit-tests-8812}
        ownerReferences:
          - apiVersion: batch/v1
            kind: Job
            name: unit-tests-8812
            uid: uid-unit-tests-8812
            controller: true
      spec: {restartPolicy: Never, containers: [{name: run, image: "golang:1.23"}], nodeName: b-9}
      status:
        phase: Failed
        startTime: "2026-09-23T12:01:40Z"
        containerStatuses:
          - name: run
            image: "golang:1.23"
            imageID: ""
            ready: false
            restartCount: 0
            state:
              terminated:
                exitCode: 1
                reason: Error
                startedAt: "2026-09-23T12:01:42Z"
                finishedAt: "2026-09-23T12:02:00Z"
at 2m30s:
  - {not-ready: a-1}
at 3m:
  - {drain: spot-1}
  - patch: Node/spot-1
    with:
      spec:
        taints:
          - {key: node.kubernetes.io/unschedulable, effect: NoSchedule}
          - {key: karpenter.sh/disrupted, effect: NoSchedule}
at 4m30s:
  - {recover: a-1}
at 4m50s:
  - {not-ready: spot-1}
  - patch: Node/spot-1
    with:
      spec:
        taints:
          - {key: node.kubernetes.io/unschedulable, effect: NoSchedule}
          - {key: karpenter.sh/disrupted, effect: NoSchedule}
          - {key: node.kubernetes.io/unreachable, effect: NoSchedule}
          - {key: node.kubernetes.io/unreachable, effect: NoExecute}
at 5m:
  - {drain: a-2}
at 5m20s:
  - {delete: Node/spot-1}
  - node: spot-4
    zone: eu-west-1c
    labels: {karpenter.sh/capacity-type: spot, karpenter.sh/nodepool: spot}
  - patch: Node/spot-4
    with:
      status:
        conditions:
          - type: Ready
            status: "False"
            reason: KubeletNotReady
            lastTransitionTime: "2026-09-23T12:05:20Z"
            message: "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized"
  - patch: Node/spot-4
    with: {spec: {taints: [{key: node.kubernetes.io/not-ready, effect: NoSchedule}]}}
at 6m:
  - {not-ready: a-2}
at 6m10s:
  - {recover: spot-4}
at 6m30s:
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: runner-zx81-project-42-concurrent-0
        namespace: ci
        creationTimestamp: "2026-09-23T12:06:10Z"
        labels: {pod: runner-zx81-project-42-concurrent-0}
      spec: {restartPolicy: Never, containers: [{name: run, image: "node:22"}], nodeName: b-9}
      status:
        phase: Failed
        startTime: "2026-09-23T12:06:10Z"
        containerStatuses:
          - name: run
            image: "node:22"
            imageID: ""
            ready: false
            restartCount: 0
            state:
              terminated:
                exitCode: 1
                reason: Error
                startedAt: "2026-09-23T12:06:12Z"
                finishedAt: "2026-09-23T12:06:30Z"
  - {deployment: pr-102/postgres, startup: 35s, nodes: c-9}
  - patch: Deployment/pr-102/postgres
    with:
      spec:
        template:
          spec:
            containers:
              - name: app
                image: "postgres:16.4"
                ports: [{containerPort: 5432, protocol: TCP}]
                readinessProbe: {exec: {command: [pg_isready]}}
  - patch: Service/pr-102/postgres
    with: {spec: {ports: [{port: 5432, targetPort: 5432, protocol: TCP}]}}
  - {deployment: pr-102/web, env: {PGHOST: postgres}, nodes: c-9}
  - crash: pr-102/web
    for: 36s
    lines:
      - 'psycopg2.OperationalError: connection to server at "postgres" (10.96.8.4), port 5432 failed: Connection refused'
      - "\tIs the server running on that host and accepting TCP/IP connections?"
at 7m:
  - {rollout: "team-{7..12}/app-2", env: {LOG_LEVEL: info}}
  - {rollout: "team-{1..6}/app-3", replicas: 5}
at 8m:
  - {recover: a-2}
at 8m20s:
  - patch: Node/spot-2
    with:
      spec:
        taints:
          - {key: node.kubernetes.io/unschedulable, effect: NoSchedule}
          - {key: aws-node-termination-handler/spot-itn, value: spot-itn-4f1c, effect: NoSchedule}
  - {drain: spot-2}
  - patch: Node/spot-2
    with:
      spec:
        taints:
          - {key: node.kubernetes.io/unschedulable, effect: NoSchedule}
          - {key: aws-node-termination-handler/spot-itn, value: spot-itn-4f1c, effect: NoSchedule}
at 9m:
  - patch: Namespace/pr-101
    with: {metadata: {deletionTimestamp: "2026-09-23T12:09:00Z"}, status: {phase: Terminating}}
  - {delete: "Service/pr-101/postgres, Deployment/pr-101/postgres"}
  - crash: pr-101/web
    lines:
      - 'psycopg2.OperationalError: could not translate host name "postgres" to address: Name or service not known'
at 9m40s:
  - {delete: Namespace/pr-101}
at 10m20s:
  - {not-ready: spot-2}
  - patch: Node/spot-2
    with:
      spec:
        taints:
          - {key: node.kubernetes.io/unschedulable, effect: NoSchedule}
          - {key: aws-node-termination-handler/spot-itn, value: spot-itn-4f1c, effect: NoSchedule}
          - {key: node.kubernetes.io/unreachable, effect: NoSchedule}
          - {key: node.kubernetes.io/unreachable, effect: NoExecute}
at 10m50s:
  - {delete: Node/spot-2}
at 11m30s:
  - {not-ready: spot-3}
at 12m15s:
  - {delete: Node/spot-3}
at 12m30s:
  - apply:
      apiVersion: batch/v1
      kind: Job
      metadata:
        name: e2e-8813
        namespace: ci
        uid: uid-e2e-8813
        creationTimestamp: "2026-09-23T12:12:10Z"
      spec:
        backoffLimit: 0
        template:
          spec: {restartPolicy: Never, containers: [{name: run, image: "cypress/included:13.15.0"}]}
      status:
        failed: 1
        startTime: "2026-09-23T12:12:10Z"
        conditions:
          - type: Failed
            status: "True"
            reason: BackoffLimitExceeded
            message: "Job has reached the specified backoff limit"
            lastTransitionTime: "2026-09-23T12:12:30Z"
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: e2e-8813-x7k2p
        namespace: ci
        creationTimestamp: "2026-09-23T12:12:10Z"
        labels: {batch.kubernetes.io/job-name: e2e-8813, job-name: e2e-8813}
        ownerReferences:
          - {apiVersion: batch/v1, kind: Job, name: e2e-8813, uid: uid-e2e-8813, controller: true}
      spec:
        restartPolicy: Never
        containers: [{name: run, image: "cypress/included:13.15.0"}]
        nodeName: b-9
      status:
        phase: Failed
        startTime: "2026-09-23T12:12:10Z"
        containerStatuses:
          - name: run
            image: "cypress/included:13.15.0"
            imageID: ""
            ready: false
            restartCount: 0
            state:
              terminated:
                exitCode: 1
                reason: Error
                startedAt: "2026-09-23T12:12:12Z"
                finishedAt: "2026-09-23T12:12:30Z"
  - patch: Namespace/pr-102
    with: {metadata: {deletionTimestamp: "2026-09-23T12:12:30Z"}, status: {phase: Terminating}}
  - {delete: "Service/pr-102/postgres, Deployment/pr-102/postgres"}
  - crash: pr-102/web
    lines:
      - 'psycopg2.OperationalError: could not translate host name "postgres" to address: Name or service not known'
at 13m10s:
  - {delete: Namespace/pr-102}
  - {rollout: "team-{13..18}/app-4", image: "registry.example.com/app-4:1.1"}
end: 15m
expect:
  incidents: []
  pages: []
  proposals: []
