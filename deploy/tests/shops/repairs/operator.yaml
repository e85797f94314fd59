# The operator adopts the Deployment `redis` of application.yaml.
apiVersion: shop.example.com/v1
kind: Cache
metadata: {name: redis}
spec: {evictionPolicy: noeviction, memory: 32Mi}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: operator}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: operator}
rules: [{apiGroups: [apps, shop.example.com], resources: [deployments, caches, caches/status], verbs: [get, patch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: operator}
subjects: [{kind: ServiceAccount, name: operator}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator}
spec:
  selector: {matchLabels: {app: operator}}
  template:
    metadata: {labels: {app: operator}}
    spec:
      terminationGracePeriodSeconds: 1
      serviceAccountName: operator
      containers:
        - name: operator
          image: localhost/operator:stable
          command: [python3, caches.py]
          env: [{name: LOG_FORMAT, value: klog}]
          resources: {requests: {cpu: 10m, memory: 32Mi}}
