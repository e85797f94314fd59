kind: Deployment
metadata: {name: web, namespace: shop, creationTimestamp: '2025-12-29T12:00:00Z'}
spec:
  replicas: 1
  selector: {}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: app
        env: [{name: URLS, value: 'http://orders'}]
        image: 'web:2'
        resources: {limits: {cpu: 200m, memory: 100M}}
      nodeName: one
      volumes: [{name: config, configMap: {name: web}}, {name: data, persistentVolumeClaim: {claimName: web}}]
status: {availableReplicas: 1, readyReplicas: 1, replicas: 1, updatedReplicas: 1}
---
kind: ReplicaSet
metadata:
  name: web-1
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2025-12-29T12:00:00Z'
  labels: {app: web, pod-template-hash: '1'}
  ownerReferences: [{name: web, kind: Deployment, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  replicas: 0
  selector: {}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: app
        env: [{name: URLS, value: 'http://orders'}]
        image: 'web:1'
        resources: {limits: {cpu: 200m, memory: 100M}}
      nodeName: one
      volumes: [{name: config, configMap: {name: web}}, {name: data, persistentVolumeClaim: {claimName: web}}]
status: {readyReplicas: 0, replicas: 0}
---
kind: ReplicaSet
metadata:
  name: web-2
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '2'}
  creationTimestamp: '2025-12-30T12:00:00Z'
  labels: {app: web, pod-template-hash: '2'}
  ownerReferences: [{name: web, kind: Deployment, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  replicas: 1
  selector: {}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: app
        env: [{name: URLS, value: 'http://orders'}]
        image: 'web:2'
        resources: {limits: {cpu: 200m, memory: 100M}}
      nodeName: one
      volumes: [{name: config, configMap: {name: web}}, {name: data, persistentVolumeClaim: {claimName: web}}]
status: {readyReplicas: 1, replicas: 1}
---
kind: Pod
metadata:
  name: web-2-a
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '2'}
  creationTimestamp: '2025-12-30T12:00:00Z'
  labels: {app: web, pod-template-hash: '2'}
  ownerReferences: [{name: web-2, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  containers:
  - name: app
    env: [{name: URLS, value: 'http://orders'}]
    image: 'web:2'
    resources: {limits: {cpu: 200m, memory: 100M}}
  nodeName: one
  volumes: [{name: config, configMap: {name: web}}, {name: data, persistentVolumeClaim: {claimName: web}}]
status:
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: app, ready: true, restartCount: 0, state: {running: {}}}]
  phase: Running
---
kind: Deployment
metadata: {name: mail, namespace: shop, creationTimestamp: '2025-12-29T12:00:00Z'}
spec:
  replicas: 1
  selector: {}
  template:
    metadata: {labels: {app: mail}}
    spec:
      containers:
      - {name: app, env: [{name: URLS, value: ''}], image: 'mail:2', resources: {limits: {cpu: 200m, memory: 100M}}}
      nodeName: one
      volumes: [{name: config, configMap: {name: mail}}, {name: data, persistentVolumeClaim: {claimName: mail}}]
status: {availableReplicas: 1, readyReplicas: 1, replicas: 1, updatedReplicas: 1}
---
kind: ReplicaSet
metadata:
  name: mail-1
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '1'}
  creationTimestamp: '2025-12-29T12:00:00Z'
  labels: {app: mail, pod-template-hash: '1'}
  ownerReferences: [{name: mail, kind: Deployment, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  replicas: 0
  selector: {}
  template:
    metadata: {labels: {app: mail}}
    spec:
      containers:
      - {name: app, env: [{name: URLS, value: ''}], image: 'mail:1', resources: {limits: {cpu: 200m, memory: 100M}}}
      nodeName: one
      volumes: [{name: config, configMap: {name: mail}}, {name: data, persistentVolumeClaim: {claimName: mail}}]
status: {readyReplicas: 0, replicas: 0}
---
kind: ReplicaSet
metadata:
  name: mail-2
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '2'}
  creationTimestamp: '2025-12-30T12:00:00Z'
  labels: {app: mail, pod-template-hash: '2'}
  ownerReferences: [{name: mail, kind: Deployment, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  replicas: 1
  selector: {}
  template:
    metadata: {labels: {app: mail}}
    spec:
      containers:
      - {name: app, env: [{name: URLS, value: ''}], image: 'mail:2', resources: {limits: {cpu: 200m, memory: 100M}}}
      nodeName: one
      volumes: [{name: config, configMap: {name: mail}}, {name: data, persistentVolumeClaim: {claimName: mail}}]
status: {readyReplicas: 1, replicas: 1}
---
kind: Pod
metadata:
  name: mail-2-a
  namespace: shop
  annotations: {deployment.kubernetes.io/revision: '2'}
  creationTimestamp: '2025-12-30T12:00:00Z'
  labels: {app: mail, pod-template-hash: '2'}
  ownerReferences: [{name: mail-2, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec:
  containers:
  - {name: app, env: [{name: URLS, value: ''}], image: 'mail:2', resources: {limits: {cpu: 200m, memory: 100M}}}
  nodeName: one
  volumes: [{name: config, configMap: {name: mail}}, {name: data, persistentVolumeClaim: {claimName: mail}}]
status:
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: app, ready: true, restartCount: 0, state: {running: {}}}]
  phase: Running
---
kind: Series
points:
- ['2026-01-01T11:55:15Z', 0.01]
- ['2026-01-01T11:55:30Z', 0.01]
- ['2026-01-01T11:55:45Z', 0.01]
- ['2026-01-01T11:56:00Z', 0.01]
- ['2026-01-01T11:56:15Z', 0.01]
- ['2026-01-01T11:56:30Z', 0.01]
- ['2026-01-01T11:56:45Z', 0.01]
- ['2026-01-01T11:57:00Z', 0.01]
- ['2026-01-01T11:57:15Z', 0.01]
- ['2026-01-01T11:57:30Z', 0.01]
- ['2026-01-01T11:57:45Z', 0.01]
- ['2026-01-01T11:58:00Z', 0.01]
- ['2026-01-01T11:58:15Z', 0.01]
- ['2026-01-01T11:58:30Z', 0.01]
- ['2026-01-01T11:58:45Z', 0.01]
- ['2026-01-01T11:59:00Z', 4.0]
- ['2026-01-01T11:59:15Z', 4.0]
- ['2026-01-01T11:59:30Z', 4.0]
- ['2026-01-01T11:59:45Z', 4.0]
- ['2026-01-01T12:00:00Z', 4.0]
resource: {name: mail, namespace: shop, kind: Deployment}
signal: latency_p95_seconds
---
kind: Series
points:
- ['2026-01-01T11:55:15Z', 0.3]
- ['2026-01-01T11:55:30Z', 0.3]
- ['2026-01-01T11:55:45Z', 0.3]
- ['2026-01-01T11:56:00Z', 0.3]
- ['2026-01-01T11:56:15Z', 0.3]
- ['2026-01-01T11:56:30Z', 0.3]
- ['2026-01-01T11:56:45Z', 0.3]
- ['2026-01-01T11:57:00Z', 0.3]
- ['2026-01-01T11:57:15Z', 0.3]
- ['2026-01-01T11:57:30Z', 0.3]
- ['2026-01-01T11:57:45Z', 0.3]
- ['2026-01-01T11:58:00Z', 0.3]
- ['2026-01-01T11:58:15Z', 0.3]
- ['2026-01-01T11:58:30Z', 0.3]
- ['2026-01-01T11:58:45Z', 0.3]
- ['2026-01-01T11:59:00Z', 9.0]
- ['2026-01-01T11:59:15Z', 9.0]
- ['2026-01-01T11:59:30Z', 9.0]
- ['2026-01-01T11:59:45Z', 9.0]
- ['2026-01-01T12:00:00Z', 9.0]
resource: {name: web, namespace: shop, kind: Deployment}
signal: latency_p95_seconds
