kind: ControllerRevision
metadata:
  name: web-h4320
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2025-12-29T12:00:00Z'
  ownerReferences: [{name: web, kind: DaemonSet, apiVersion: apps/v1, controller: true, uid: a}]
data:
  spec:
    template:
      $patch: replace
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: app
          envFrom: [{configMapRef: {name: settings}}]
          image: 'shop/web:1'
          resources: {limits: {memory: 128Mi}}
revision: 1
---
kind: ControllerRevision
metadata:
  name: web-h6
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '2'}
  creationTimestamp: '2026-01-01T11:54:00Z'
  ownerReferences: [{name: web, kind: DaemonSet, apiVersion: apps/v1, controller: true, uid: a}]
data:
  spec:
    template:
      $patch: replace
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: app
          envFrom: [{configMapRef: {name: settings}}]
          image: 'shop/web:2'
          resources: {limits: {memory: 128Mi}}
revision: 2
---
kind: DaemonSet
metadata: {name: web, namespace: shop, managedFields: []}
spec:
  selector: {}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: app
        envFrom: [{configMapRef: {name: settings}}]
        image: 'shop/web:2'
        resources: {limits: {memory: 128Mi}}
---
kind: Pod
metadata:
  name: web-0
  namespace: shop
  creationTimestamp: '2026-01-01T11:54:00Z'
  labels: {app: web, controller-revision-hash: h6}
  ownerReferences: [{name: web, kind: DaemonSet, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  containers:
  - {name: app, envFrom: [{configMapRef: {name: settings}}], image: 'shop/web:2', resources: {limits: {memory: 128Mi}}}
  nodeName: one
status:
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:54:00Z'}
  containerStatuses: [{name: app, state: {waiting: {reason: ErrImagePull, message: manifest unknown}}}]
  phase: Running
