# The bad deploy, which the server watches. An object that exists is merged. A credential without
# a name only repeats one of a workload or a ConfigMap, because Opsdeck cannot recognize any other.
- apiVersion: v1
  kind: ConfigMap
  metadata: {namespace: shop, name: settings}
  data:
    MODE: seen-config-here
    SMTP_PASSWORD: "«config»"
    BROKER: "amqp://app:«config-url»@seen-config-url-here/orders"
    .pgpass: "seen-pgpass-here:5432:orders:app:«pgpass»\n"
    app.ini: |
      # Ask the owners of seen-config-file-here before you change this file.
      password = «config-file»
    variables.yaml: |
      - {key: DB_PASSWORD, value: «config-pair»}
      - {key: MODE, value: seen-config-pair-here}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {namespace: shop, name: cart, annotations: {deployment.kubernetes.io/revision: "2"}}
  spec: &spec
    replicas: 1
    selector: {matchLabels: {app: cart}}
    template:
      metadata:
        labels: {app: cart}
        annotations:
          opsdeck.io/commit: "$NEW_COMMIT"
          example.test/api-key: "«template-annotation»"
          example.test/team: seen-template-annotation-here
      spec: &pod
        nodeName: worker
        containers:
          - name: app
            image: shop:2
            args: [--mode=seen-args-here, "--password=«args»"]
            envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: seen-secret-here}}]
            env:
              - {name: DB_PASSWORD, value: "«env»"}
              - {name: MODE, value: seen-env-here}
              - {name: CACHE, value: "redis://app:«env-url»@seen-env-url-here/0"}
  status: {observedGeneration: 2, readyReplicas: 0, availableReplicas: 0, unavailableReplicas: 1}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata: {namespace: shop, name: cart-1}
  spec: {replicas: 0}
  status: {replicas: 0, readyReplicas: 0, availableReplicas: 0}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    namespace: shop
    name: cart-2
    labels: {app: cart}
    annotations: {deployment.kubernetes.io/revision: "2"}
    ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: cart, controller: true}]
  spec: *spec
  status: {replicas: 1}
- apiVersion: v1
  kind: Event
  metadata: {namespace: shop, name: hook}
  involvedObject: {apiVersion: v1, kind: Pod, namespace: shop, name: cart-2-a}
  type: Warning
  reason: FailedPostStartHook
  message: "seen-event-here has refused password=«event» and «env»"
  lastTimestamp: "$NOW"
- apiVersion: batch/v1
  kind: Job
  metadata: {namespace: shop, name: migrate}
  spec:
    template:
      spec: &job
        nodeName: worker
        restartPolicy: Never
        containers:
          - name: migrate
            image: shop:2
            command: [migrate, seen-job-here, "--password=«job»"]
            envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: seen-secret-here}}]
  status:
    startTime: "$NOW"
    completionTime: "$NOW"
    succeeded: 1
    conditions: [{type: SuccessCriteriaMet, status: "True"}, {type: Complete, status: "True"}]
- apiVersion: v1
  kind: Pod
  metadata:
    namespace: shop
    name: migrate-a
    ownerReferences: [{apiVersion: batch/v1, kind: Job, name: migrate, controller: true}]
  spec: *job
  status: &completed
    phase: Succeeded
    startTime: "$NOW"
    containerStatuses:
      - name: migrate
        image: shop:2
        imageID: ""
        ready: false
        restartCount: 0
        state: {terminated: {exitCode: 0, reason: Completed, startedAt: "$NOW", finishedAt: "$NOW"}}
- apiVersion: v1
  kind: Pod
  metadata: {namespace: shop, name: convert}
  spec:
    nodeName: worker
    restartPolicy: Never
    containers:
      - name: migrate
        image: shop:2
        command: [convert, seen-one-off-pod-here, "--password=«one-off-pod»"]
        envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: seen-secret-here}}]
  status: *completed
- apiVersion: v1
  kind: Pod
  metadata:
    namespace: shop
    name: cart-2-a
    labels: {app: cart}
    ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: cart-2, controller: true}]
  spec: *pod
  status:
    phase: Running
    conditions: [{type: Ready, status: "False"}]
    containerStatuses:
      - name: app
        image: shop:2
        imageID: ""
        ready: false
        restartCount: 5
        state: {waiting: {reason: CrashLoopBackOff}}
        lastState:
          terminated:
            exitCode: 1
            reason: Error
            message: "FATAL: seen-termination-here has refused password=«termination» and «config»"
            startedAt: "$NOW"
            finishedAt: "$NOW"
