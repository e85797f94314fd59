kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, ports: [{containerPort: 80}]}]}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Pod
metadata:
  name: web-7d4b-x2x7p
  namespace: shop
  labels: {app: web, pod-template-hash: 7d4b}
  ownerReferences: [{name: web-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app}], nodeName: one}
status:
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: app, ready: true, restartCount: 0, state: {running: {}}}]
  phase: Running
---
kind: Service
metadata: {name: web, namespace: shop}
spec: {clusterIP: 10.96.0.1, ports: [{port: 80}], selector: {app: web}}
---
kind: Deployment
metadata: {name: admin, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: admin}}
  template: {metadata: {labels: {app: admin}}, spec: {containers: [{name: app, ports: [{containerPort: 80}]}]}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Pod
metadata:
  name: admin-7d4b-x2x7p
  namespace: shop
  labels: {app: admin, pod-template-hash: 7d4b}
  ownerReferences: [{name: admin-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app}], nodeName: two}
status:
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: app, ready: true, restartCount: 0, state: {running: {}}}]
  phase: Running
---
kind: Service
metadata: {name: admin, namespace: shop}
spec: {clusterIP: 10.96.0.2, ports: [{port: 80}], selector: {app: admin}}
---
kind: Deployment
metadata: {name: cart, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: cart}}
  template: {metadata: {labels: {app: cart}}, spec: {containers: [{name: app, ports: [{containerPort: 80}]}]}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Pod
metadata:
  name: cart-7d4b-x2x7p
  namespace: shop
  labels: {app: cart, pod-template-hash: 7d4b}
  ownerReferences: [{name: cart-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app}], nodeName: three}
status:
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: app, ready: true, restartCount: 0, state: {running: {}}}]
  phase: Running
---
kind: Service
metadata: {name: cart, namespace: shop}
spec: {clusterIP: 10.96.0.3, ports: [{port: 80}], selector: {app: cart}}
---
kind: Deployment
metadata: {name: search, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: search}}
  template: {metadata: {labels: {app: search}}, spec: {containers: [{name: app, ports: [{containerPort: 80}]}]}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Pod
metadata:
  name: search-7d4b-x2x7p
  namespace: shop
  labels: {app: search, pod-template-hash: 7d4b}
  ownerReferences: [{name: search-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app}], nodeName: three}
status:
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: app, ready: true, restartCount: 0, state: {running: {}}}]
  phase: Running
---
kind: Service
metadata: {name: search, namespace: shop}
spec: {clusterIP: 10.96.0.4, ports: [{port: 80}], selector: {app: search}}
---
kind: Deployment
metadata: {name: mail, namespace: shop}
spec:
  replicas: 1
  selector: {matchLabels: {app: mail}}
  template: {metadata: {labels: {app: mail}}, spec: {containers: [{name: app, ports: [{containerPort: 80}]}]}}
status: {readyReplicas: 1, replicas: 1}
---
kind: Pod
metadata:
  name: mail-7d4b-x2x7p
  namespace: shop
  labels: {app: mail, pod-template-hash: 7d4b}
  ownerReferences: [{name: mail-7d4b, kind: ReplicaSet, apiVersion: apps/v1, controller: true, uid: a}]
spec: {containers: [{name: app}], nodeName: two}
status:
  conditions: [{type: Ready, status: 'True'}]
  containerStatuses: [{name: app, ready: true, restartCount: 0, state: {running: {}}}]
  phase: Running
---
kind: Service
metadata: {name: mail, namespace: shop}
spec: {clusterIP: 10.96.0.5, ports: [{port: 80}], selector: {app: mail}}
---
kind: Log
container: app
current: |2
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
  GET /
  java.net.SocketTimeoutException: Read timed out executing GET http://cart/items
  GET /products
namespace: shop
pod: web-7d4b-x2x7p
