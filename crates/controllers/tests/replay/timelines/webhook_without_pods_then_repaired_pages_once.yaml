# A webhook is scaled to zero, and two teams can create no pods. After the repair, their ReplicaSets
# keep the old error while they back off.
start:
  - {node: "node-{1..3}"}
  - {deployment: policy/gate, replicas: 2}
  - patch: Service/policy/gate
    with: {spec: {ports: [{port: 443, targetPort: 8080, protocol: TCP}]}}
  - apply:
      apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingWebhookConfiguration
      metadata: {name: gate}
      webhooks:
        - name: pods.gate.example.com
          admissionReviewVersions: [v1]
          sideEffects: None
          failurePolicy: Fail
          namespaceSelector:
            matchExpressions:
              - {key: kubernetes.io/metadata.name, operator: NotIn, values: [policy]}
          clientConfig: {service: {namespace: policy, name: gate, port: 443, path: "/validate"}}
          rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
at 1m:
  - {rollout: policy/gate, replicas: 0}
at 1m10s:
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        namespace: shop
        labels: {app: web}
        creationTimestamp: "2026-09-23T00:53:20Z"
        annotations: {deployment.kubernetes.io/revision: "1"}
        uid: uid-shop
      spec:
        replicas: 1
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec: {containers: [{name: app, image: "registry.example.com/web:1.0"}]}
      status:
        observedGeneration: 1
        replicas: 0
        conditions:
          - type: ReplicaFailure
            status: "True"
            reason: FailedCreate
            message: 'Internal error occurred: failed calling webhook "pods.gate.example.com": failed to call webhook: Post "https://gate.policy.svc:443/validate?timeout=10s": no endpoints available for service "gate"'
            lastTransitionTime: "2026-09-23T12:01:10Z"
  - apply:
      apiVersion: apps/v1
      kind: ReplicaSet
      metadata:
        name: web-6d5f7c9b8
        namespace: shop
        labels: {app: web}
        creationTimestamp: "2026-09-23T00:53:20Z"
        annotations: {deployment.kubernetes.io/revision: "1"}
        ownerReferences:
          - {apiVersion: apps/v1, kind: Deployment, name: web, uid: uid-shop, controller: true}
      spec:
        replicas: 1
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec: {containers: [{name: app, image: "registry.example.com/web:1.0"}]}
      status:
        observedGeneration: 1
        replicas: 0
        conditions:
          - type: ReplicaFailure
            status: "True"
            reason: FailedCreate
            message: 'Internal error occurred: failed calling webhook "pods.gate.example.com": failed to call webhook: Post "https://gate.policy.svc:443/validate?timeout=10s": no endpoints available for service "gate"'
            lastTransitionTime: "2026-09-23T12:01:10Z"
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec: {selector: {app: web}, ports: [{port: 8080}]}
  - apply:
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        namespace: blog
        labels: {app: web}
        creationTimestamp: "2026-09-23T00:53:20Z"
        annotations: {deployment.kubernetes.io/revision: "1"}
        uid: uid-blog
      spec:
        replicas: 1
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec: {containers: [{name: app, image: "registry.example.com/web:1.0"}]}
      status:
        observedGeneration: 1
        replicas: 0
        conditions:
          - type: ReplicaFailure
            status: "True"
            reason: FailedCreate
            message: 'Internal error occurred: failed calling webhook "pods.gate.example.com": failed to call webhook: Post "https://gate.policy.svc:443/validate?timeout=10s": no endpoints available for service "gate"'
            lastTransitionTime: "2026-09-23T12:01:10Z"
  - apply:
      apiVersion: apps/v1
      kind: ReplicaSet
      metadata:
        name: web-6d5f7c9b8
        namespace: blog
        labels: {app: web}
        creationTimestamp: "2026-09-23T00:53:20Z"
        annotations: {deployment.kubernetes.io/revision: "1"}
        ownerReferences:
          - {apiVersion: apps/v1, kind: Deployment, name: web, uid: uid-blog, controller: true}
      spec:
        replicas: 1
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec: {containers: [{name: app, image: "registry.example.com/web:1.0"}]}
      status:
        observedGeneration: 1
        replicas: 0
        conditions:
          - type: ReplicaFailure
            status: "True"
            reason: FailedCreate
            message: 'Internal error occurred: failed calling webhook "pods.gate.example.com": failed to call webhook: Post "https://gate.policy.svc:443/validate?timeout=10s": no endpoints available for service "gate"'
            lastTransitionTime: "2026-09-23T12:01:10Z"
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: blog}
      spec: {selector: {app: web}, ports: [{port: 8080}]}
at 4m:
  - {rollout: policy/gate, replicas: 2}
end: 6m30s
expect:
  incidents:
    - {object: policy/gate, at: 1m..3m20s}
  pages:
    - {object: policy/gate, at: 1m..3m20s}
  proposals:
    - {object: policy/gate, actions: ScaleDeployment}
