# A new version of the sidecar logship crashes. Words that start with $ are replaced.
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: $name
  namespace: $namespace
  uid: $namespace-$name
  creationTimestamp: now-90d
  generation: 12
  annotations:
    deployment.kubernetes.io/revision: "12"
    $note
  managedFields:
    - manager: kubectl-set
      operation: Update
      time: now-9m
      fieldsType: FieldsV1
      fieldsV1:
        f:metadata: {f:annotations: {f:shop.example/note: {}}}
        f:spec:
          f:template:
            f:spec:
              f:containers:
                'k:{"name":"logship"}': {f:image: {}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: $name}}
  template:
    metadata: {labels: {app: $name}}
    spec:
      containers:
        - name: app
          image: registry.shop.example/$name:1.8.0
          resources: {limits: {memory: 256Mi}, requests: {cpu: 100m}}
        - name: logship
          image: registry.shop.example/logship:2.0
status:
  observedGeneration: 12
  replicas: 1
  updatedReplicas: 1
  conditions:
    - {type: Available, status: "False", lastTransitionTime: now-9m}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: $name-5c8d7f6b94
  namespace: $namespace
  uid: $name-5c8d7f6b94
  creationTimestamp: now-20d
  annotations:
    deployment.kubernetes.io/revision: "11"
  ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: $name, uid: $namespace-$name, controller: true}
spec:
  replicas: 0
  selector: {matchLabels: {app: $name, pod-template-hash: 5c8d7f6b94}}
  template:
    metadata: {labels: {app: $name, pod-template-hash: 5c8d7f6b94}}
    spec:
      containers:
        - name: app
          image: registry.shop.example/$name:1.8.0
          resources: {limits: {memory: 256Mi}, requests: {cpu: 100m}}
        - name: logship
          image: registry.shop.example/logship:1.9
status: {replicas: 0}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: $name-7f9b6d5c48
  namespace: $namespace
  uid: $name-7f9b6d5c48
  creationTimestamp: now-9m
  annotations:
    deployment.kubernetes.io/revision: "12"
    $note
  ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: $name, uid: $namespace-$name, controller: true}
spec:
  replicas: 1
  selector: {matchLabels: {app: $name, pod-template-hash: 7f9b6d5c48}}
  template:
    metadata: {labels: {app: $name, pod-template-hash: 7f9b6d5c48}}
    spec:
      containers:
        - name: app
          image: registry.shop.example/$name:1.8.0
          resources: {limits: {memory: 256Mi}, requests: {cpu: 100m}}
        - name: logship
          image: registry.shop.example/logship:2.0
status: {replicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: $name-7f9b6d5c48-q2x6m
  namespace: $namespace
  creationTimestamp: now-9m
  labels: {app: $name, pod-template-hash: 7f9b6d5c48}
  ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: $name-7f9b6d5c48, uid: $name-7f9b6d5c48, controller: true}
spec:
  nodeName: $node
  containers:
    - name: app
      image: registry.shop.example/$name:1.8.0
      resources: {limits: {memory: 256Mi}, requests: {cpu: 100m}}
    - name: logship
      image: registry.shop.example/logship:2.0
status:
  phase: Running
  startTime: now-9m
  conditions:
    - {type: PodScheduled, status: "True", lastTransitionTime: now-9m}
    - {type: Ready, status: "False", lastTransitionTime: now-9m}
  containerStatuses:
    - name: app
      image: registry.shop.example/$name:1.8.0
      ready: true
      restartCount: 0
      state: {running: {startedAt: now-8m55s}}
    - name: logship
      image: registry.shop.example/logship:2.0
      ready: false
      restartCount: 6
      state: {waiting: {reason: CrashLoopBackOff}}
      lastState:
        terminated: {reason: Error, exitCode: 1, startedAt: now-2m5s, finishedAt: now-2m4s}
