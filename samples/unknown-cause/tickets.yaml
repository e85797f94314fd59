# A pod of tickets has used up its ticket numbers, and gets no new ones. No rule knows its error.
# The cause is in the log of numbering, a healthy workload of shop/workloads.yaml.
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tickets
  namespace: travel
  uid: tickets
  creationTimestamp: now-90d
  generation: 12
  annotations: {deployment.kubernetes.io/revision: "12"}
spec:
  replicas: 2
  selector: {matchLabels: {app: tickets}}
  template:
    metadata: {labels: {app: tickets}}
    spec:
      containers:
        - name: app
          image: registry.shop.example/tickets:7.3.0
          ports: [{name: http, containerPort: 8080}]
          resources: {limits: {memory: 512Mi}, requests: {cpu: 100m}}
          env: [{name: NUMBERING_URL, value: "http://numbering"}]
status: {observedGeneration: 12, replicas: 2, updatedReplicas: 2, readyReplicas: 1, availableReplicas: 1}
---
apiVersion: v1
kind: Service
metadata: {name: tickets, namespace: travel, creationTimestamp: now-90d}
spec:
  selector: {app: tickets}
  ports: [{name: http, port: 80, targetPort: 8080, protocol: TCP}]
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: tickets-5d7b9c6f84
  namespace: travel
  uid: tickets-12
  creationTimestamp: now-5d
  annotations: {deployment.kubernetes.io/revision: "12"}
  ownerReferences:
    - {apiVersion: apps/v1, kind: Deployment, name: tickets, uid: tickets, controller: true}
spec:
  replicas: 2
  selector: {matchLabels: {app: tickets, pod-template-hash: 5d7b9c6f84}}
  template:
    metadata: {labels: {app: tickets, pod-template-hash: 5d7b9c6f84}}
    spec:
      containers:
        - name: app
          image: registry.shop.example/tickets:7.3.0
          ports: [{name: http, containerPort: 8080}]
          resources: {limits: {memory: 512Mi}, requests: {cpu: 100m}}
          env: [{name: NUMBERING_URL, value: "http://numbering"}]
status: {replicas: 2, readyReplicas: 1, availableReplicas: 1}
---
apiVersion: v1
kind: Pod
metadata:
  name: tickets-5d7b9c6f84-x7k2p
  namespace: travel
  creationTimestamp: now-5d
  labels: {app: tickets, pod-template-hash: 5d7b9c6f84}
  ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: tickets-5d7b9c6f84, uid: tickets-12, controller: true}
spec:
  nodeName: worker-eu-02
  containers:
    - name: app
      image: registry.shop.example/tickets:7.3.0
      ports: [{name: http, containerPort: 8080}]
      resources: {limits: {memory: 512Mi}, requests: {cpu: 100m}}
      env: [{name: NUMBERING_URL, value: "http://numbering"}]
status:
  phase: Running
  startTime: now-5d
  conditions:
    - {type: PodScheduled, status: "True", lastTransitionTime: now-5d}
    - {type: Ready, status: "False", lastTransitionTime: now-12m}
  containerStatuses:
    - name: app
      image: registry.shop.example/tickets:7.3.0
      ready: false
      restartCount: 7
      state: {waiting: {reason: CrashLoopBackOff}}
      lastState:
        terminated: {reason: Error, exitCode: 3, startedAt: now-1m40s, finishedAt: now-1m34s}
---
apiVersion: v1
kind: Pod
metadata:
  name: tickets-5d7b9c6f84-m4d8q
  namespace: travel
  creationTimestamp: now-5d
  labels: {app: tickets, pod-template-hash: 5d7b9c6f84}
  ownerReferences:
    - {apiVersion: apps/v1, kind: ReplicaSet, name: tickets-5d7b9c6f84, uid: tickets-12, controller: true}
spec:
  nodeName: worker-eu-01
  containers:
    - name: app
      image: registry.shop.example/tickets:7.3.0
      ports: [{name: http, containerPort: 8080}]
      resources: {limits: {memory: 512Mi}, requests: {cpu: 100m}}
      env: [{name: NUMBERING_URL, value: "http://numbering"}]
status:
  phase: Running
  startTime: now-5d
  conditions:
    - {type: PodScheduled, status: "True", lastTransitionTime: now-5d}
    - {type: Ready, status: "True", lastTransitionTime: now-5d}
  containerStatuses:
    - name: app
      image: registry.shop.example/tickets:7.3.0
      ready: true
      restartCount: 0
      state: {running: {startedAt: now-5d}}
