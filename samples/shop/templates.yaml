# The objects of each row of workloads.yaml. Words that start with $ are replaced.
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: $name
  namespace: $namespace
  uid: $namespace-$name
  creationTimestamp: now-90d
  generation: 1
  annotations: {deployment.kubernetes.io/revision: "18"}
spec:
  replicas: $replicas
  selector: {matchLabels: {app: $name}}
  template:
    metadata: {labels: {app: $name}}
    spec:
      containers:
        - name: app
          image: registry.shop.example/$name:$version
          ports: [{name: http, containerPort: 8080}]
          resources: {limits: {memory: $limit}, requests: {cpu: 100m}}
          env: $env
status:
  observedGeneration: 1
  replicas: $replicas
  updatedReplicas: $updated
  readyReplicas: $replicas
  availableReplicas: $replicas
---
apiVersion: v1
kind: Service
metadata: {name: $name, namespace: $namespace, creationTimestamp: now-90d}
spec:
  selector: {app: $name}
  ports: [{name: http, port: 80, targetPort: 8080, protocol: TCP}]
