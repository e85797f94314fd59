# A rollout of loyalty takes its password from the wrong Secret. The old pod still serves.
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: loyalty
  namespace: travel
  uid: 87cfa4a6-fadf-5e34-8a71-bece8728084f
  creationTimestamp: now-90d
  generation: 19
  annotations:
    deployment.kubernetes.io/revision: "19"
    shop.example/note: The database team moves our accounts today. Ask them which login is current.
  managedFields:
    - manager: kubectl-client-side-apply
      operation: Update
      time: now-42m
      fieldsType: FieldsV1
      fieldsV1:
        f:metadata: {f:annotations: {f:shop.example/note: {}}}
        f:spec:
          f:template:
            f:spec:
              f:containers:
                'k:{"name":"api"}': {f:env: {}}
spec:
  replicas: 1
  selector: {matchLabels: {app: loyalty}}
  template:
    metadata: {labels: {app: loyalty}}
    spec:
      containers:
        - name: api
          image: registry.shop.example/loyalty:3.2.0
          ports: [{name: http, containerPort: 8080}]
          resources: {limits: {memory: 512Mi}, requests: {cpu: 100m}}
          env:
            - {name: DB_HOST, value: loyalty.db.shop.example}
            - name: DB_PASSWORD
              valueFrom: {secretKeyRef: {name: loyalty-db-staging, key: password}}
status:
  observedGeneration: 19
  replicas: 2
  updatedReplicas: 1
  readyReplicas: 1
  availableReplicas: 1
  conditions:
    - {type: Available, status: "True", lastTransitionTime: now-6d}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: loyalty-68d9c5b7f6
  namespace: travel
  uid: a400d06e-7587-5429-afb7-f3f2b9b02638
  creationTimestamp: now-6d
  annotations: {deployment.kubernetes.io/revision: "18"}
  ownerReferences:
    - apiVersion: apps/v1
      kind: Deployment
      name: loyalty
      uid: 87cfa4a6-fadf-5e34-8a71-bece8728084f
      controller: true
spec:
  replicas: 1
  selector: {matchLabels: {app: loyalty, pod-template-hash: 68d9c5b7f6}}
  template:
    metadata: {labels: {app: loyalty, pod-template-hash: 68d9c5b7f6}}
    spec:
      containers:
        - name: api
          image: registry.shop.example/loyalty:3.2.0
          ports: [{name: http, containerPort: 8080}]
          resources: {limits: {memory: 512Mi}, requests: {cpu: 100m}}
          env:
            - {name: DB_HOST, value: loyalty.db.shop.example}
            - name: DB_PASSWORD
              valueFrom: {secretKeyRef: {name: loyalty-db, key: password}}
status: {replicas: 1, readyReplicas: 1, availableReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: loyalty-b7f5c9d86
  namespace: travel
  uid: ca79720e-83f0-53f7-b2c2-f80b46f13280
  creationTimestamp: now-42m
  annotations:
    deployment.kubernetes.io/revision: "19"
    shop.example/note: The database team moves our accounts today. Ask them which login is current.
  ownerReferences:
    - apiVersion: apps/v1
      kind: Deployment
      name: loyalty
      uid: 87cfa4a6-fadf-5e34-8a71-bece8728084f
      controller: true
spec:
  replicas: 1
  selector: {matchLabels: {app: loyalty, pod-template-hash: b7f5c9d86}}
  template:
    metadata: {labels: {app: loyalty, pod-template-hash: b7f5c9d86}}
    spec:
      containers:
        - name: api
          image: registry.shop.example/loyalty:3.2.0
          ports: [{name: http, containerPort: 8080}]
          resources: {limits: {memory: 512Mi}, requests: {cpu: 100m}}
          env:
            - {name: DB_HOST, value: loyalty.db.shop.example}
            - name: DB_PASSWORD
              valueFrom: {secretKeyRef: {name: loyalty-db-staging, key: password}}
status: {replicas: 1, readyReplicas: 0, availableReplicas: 0}
---
apiVersion: v1
kind: Pod
metadata:
  name: loyalty-68d9c5b7f6-g7j3s
  namespace: travel
  creationTimestamp: now-6d
  labels: {app: loyalty, pod-template-hash: 68d9c5b7f6}
  ownerReferences:
    - apiVersion: apps/v1
      kind: ReplicaSet
      name: loyalty-68d9c5b7f6
      uid: a400d06e-7587-5429-afb7-f3f2b9b02638
      controller: true
spec:
  nodeName: worker-eu-02
  containers:
    - name: api
      image: registry.shop.example/loyalty:3.2.0
      ports: [{name: http, containerPort: 8080}]
      resources: {limits: {memory: 512Mi}, requests: {cpu: 100m}}
      env:
        - {name: DB_HOST, value: loyalty.db.shop.example}
        - name: DB_PASSWORD
          valueFrom: {secretKeyRef: {name: loyalty-db, key: password}}
status:
  phase: Running
  startTime: now-6d
  conditions:
    - {type: PodScheduled, status: "True", lastTransitionTime: now-6d}
    - {type: Ready, status: "True", lastTransitionTime: now-6d}
  containerStatuses:
    - name: api
      image: registry.shop.example/loyalty:3.2.0
      ready: true
      restartCount: 0
      state: {running: {startedAt: now-6d}}
---
apiVersion: v1
kind: Pod
metadata:
  name: loyalty-b7f5c9d86-t4n8c
  namespace: travel
  creationTimestamp: now-42m
  labels: {app: loyalty, pod-template-hash: b7f5c9d86}
  ownerReferences:
    - apiVersion: apps/v1
      kind: ReplicaSet
      name: loyalty-b7f5c9d86
      uid: ca79720e-83f0-53f7-b2c2-f80b46f13280
      controller: true
spec:
  nodeName: worker-eu-01
  containers:
    - name: api
      image: registry.shop.example/loyalty:3.2.0
      ports: [{name: http, containerPort: 8080}]
      resources: {limits: {memory: 512Mi}, requests: {cpu: 100m}}
      env:
        - {name: DB_HOST, value: loyalty.db.shop.example}
        - name: DB_PASSWORD
          valueFrom: {secretKeyRef: {name: loyalty-db-staging, key: password}}
status:
  phase: Running
  startTime: now-42m
  conditions:
    - {type: PodScheduled, status: "True", lastTransitionTime: now-42m}
    - {type: Ready, status: "False", lastTransitionTime: now-42m}
  containerStatuses:
    - name: api
      image: registry.shop.example/loyalty:3.2.0
      ready: false
      restartCount: 12
      state: {waiting: {reason: CrashLoopBackOff}}
      lastState:
        terminated: {reason: Error, exitCode: 1, startedAt: now-2m5s, finishedAt: now-2m3s}
---
apiVersion: v1
kind: Event
metadata: {name: loyalty-b7f5c9d86-t4n8c.1, namespace: travel}
involvedObject:
  kind: Pod
  name: loyalty-b7f5c9d86-t4n8c
  namespace: travel
  fieldPath: spec.containers{api}
type: Warning
reason: BackOff
message: >-
  Back-off restarting failed container api in pod loyalty-b7f5c9d86-t4n8c
firstTimestamp: now-41m
lastTimestamp: now-20s
count: 174
