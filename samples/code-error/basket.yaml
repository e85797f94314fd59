# Version 2.8.0 of basket fails each order with a coupon of a fixed amount. Its pod stays ready.
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: basket
  namespace: travel
  uid: basket
  creationTimestamp: now-90d
  generation: 31
  annotations: {deployment.kubernetes.io/revision: "31"}
  managedFields:
    - manager: travel-ci
      operation: Update
      time: now-5m10s
      fieldsType: FieldsV1
      fieldsV1:
        f:spec:
          f:template:
            f:spec:
              f:containers:
                'k:{"name":"app"}': {f:image: {}}
spec:
  replicas: 1
  selector: {matchLabels: {app: basket}}
  template:
    metadata: {labels: {app: basket}}
    spec:
      containers:
        - name: app
          image: registry.shop.example/basket:2.8.0
          resources: {limits: {memory: 256Mi}, requests: {cpu: 100m}}
status: {observedGeneration: 31, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: basket-58c6d7f9b4
  namespace: travel
  uid: basket-30
  creationTimestamp: now-6d
  annotations: {deployment.kubernetes.io/revision: "30"}
  ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: basket, uid: basket, controller: true}
spec:
  replicas: 0
  selector: {matchLabels: {app: basket, pod-template-hash: 58c6d7f9b4}}
  template:
    metadata: {labels: {app: basket, pod-template-hash: 58c6d7f9b4}}
    spec:
      containers:
        - name: app
          image: registry.shop.example/basket:2.7.3
          resources: {limits: {memory: 256Mi}, requests: {cpu: 100m}}
status: {replicas: 0, readyReplicas: 0, availableReplicas: 0}
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: basket-7d9f6c54b8
  namespace: travel
  uid: basket-31
  creationTimestamp: now-5m10s
  annotations: {deployment.kubernetes.io/revision: "31"}
  ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: basket, uid: basket, controller: true}
spec:
  replicas: 1
  selector: {matchLabels: {app: basket, pod-template-hash: 7d9f6c54b8}}
  template:
    metadata: {labels: {app: basket, pod-template-hash: 7d9f6c54b8}}
    spec:
      containers:
        - name: app
          image: registry.shop.example/basket:2.8.0
          resources: {limits: {memory: 256Mi}, requests: {cpu: 100m}}
status: {replicas: 1, readyReplicas: 1, availableReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: basket-7d9f6c54b8-x2k4q
  namespace: travel
  creationTimestamp: now-5m10s
  labels: {app: basket, pod-template-hash: 7d9f6c54b8}
  ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: basket-7d9f6c54b8, uid: basket-31, controller: true}
spec:
  nodeName: worker-eu-03
  containers:
    - name: app
      image: registry.shop.example/basket:2.8.0
      resources: {limits: {memory: 256Mi}, requests: {cpu: 100m}}
status:
  phase: Running
  startTime: now-5m10s
  conditions:
    - {type: PodScheduled, status: "True", lastTransitionTime: now-5m10s}
    - {type: Ready, status: "True", lastTransitionTime: now-5m5s}
  containerStatuses:
    - name: app
      image: registry.shop.example/basket:2.8.0
      ready: true
      restartCount: 0
      state: {running: {startedAt: now-5m7s}}
