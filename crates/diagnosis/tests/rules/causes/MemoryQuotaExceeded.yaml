kind: ReplicaSet
metadata:
  name: web-h4320
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2025-12-29T12:00:00Z'
  ownerReferences: [{name: web, kind: Deployment, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  selector: {}
  template:
    metadata: {labels: {app: web, pod-template-hash: h4320}}
    spec:
      containers:
      - name: app
        envFrom: [{configMapRef: {name: settings}}]
        image: 'shop/web:1'
        resources: {limits: {memory: 128Mi}}
---
kind: ReplicaSet
metadata:
  name: web-h6
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '2'}
  creationTimestamp: '2026-01-01T11:54:00Z'
  ownerReferences: [{name: web, kind: Deployment, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  selector: {}
  template:
    metadata: {labels: {app: web, pod-template-hash: h6}}
    spec:
      containers:
      - name: app
        envFrom: [{configMapRef: {name: settings}}]
        image: 'shop/web:1'
        resources: {limits: {memory: 128Mi}, requests: {memory: 4Gi}}
status:
  conditions:
  - type: ReplicaFailure
    reason: FailedCreate
    status: 'True'
    lastTransitionTime: '2026-01-01T11:54:00Z'
    message: 'pods "web-h6-x" is forbidden: exceeded quota: team, requested: requests.memory=4Gi, used: requests.memory=1Gi, limited: requests.memory=2Gi'
  replicas: 0
---
kind: Deployment
metadata: {name: web, namespace: shop, managedFields: []}
spec:
  selector: {}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: app
        envFrom: [{configMapRef: {name: settings}}]
        image: 'shop/web:1'
        resources: {limits: {memory: 128Mi}, requests: {memory: 4Gi}}
status:
  conditions:
  - type: ReplicaFailure
    reason: FailedCreate
    status: 'True'
    lastTransitionTime: '2026-01-01T11:54:00Z'
    message: 'pods "web-h6-x" is forbidden: exceeded quota: team, requested: requests.memory=4Gi, used: requests.memory=1Gi, limited: requests.memory=2Gi'
  replicas: 0
---
kind: Pod
metadata:
  name: web-0
  namespace: shop
  creationTimestamp: '2025-12-31T12:00:00Z'
  labels: {app: web, pod-template-hash: h4320}
  ownerReferences: [{name: web-h4320, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  containers:
  - {name: app, envFrom: [{configMapRef: {name: settings}}], image: 'shop/web:1', resources: {limits: {memory: 128Mi}}}
  nodeName: one
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'True', lastTransitionTime: '2025-12-31T12:00:00Z'}
  containerStatuses: [{name: app, ready: true, state: {running: {}}}]
  phase: Running
