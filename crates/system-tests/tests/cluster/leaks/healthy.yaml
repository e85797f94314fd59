# The cluster before the bad deploy. `plants.rs` explains the placeholders.
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: databases.example.test}
  spec:
    group: example.test
    scope: Namespaced
    names: {kind: Database, plural: databases}
    versions:
      - name: v1
        served: true
        storage: true
        subresources: {status: {}}
        schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
- apiVersion: v1
  kind: Node
  metadata: {name: worker}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 127.0.0.1}]
    daemonEndpoints: {kubeletEndpoint: {Port: $KUBELET_PORT}}
- {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
- apiVersion: v1
  kind: Secret
  metadata: {namespace: shop, name: seen-secret-here}
  stringData: {greeting: "«secret»"}
- apiVersion: v1
  kind: ConfigMap
  metadata: {namespace: shop, name: settings}
  data: {MODE: seen-old-config-here, SMTP_PASSWORD: "«old-config»"}
- apiVersion: v1
  kind: Service
  metadata: {namespace: shop, name: cart}
  spec: {selector: {app: cart}, ports: [{port: 80}]}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    namespace: shop
    name: cart
    labels: {app.kubernetes.io/managed-by: Helm}
    annotations:
      deployment.kubernetes.io/revision: "1"
      meta.helm.sh/release-name: cart
      meta.helm.sh/release-namespace: shop
      opsdeck.io/repository: "$REPOSITORY"
  spec: &spec
    replicas: 1
    selector: {matchLabels: {app: cart}}
    template:
      metadata: {labels: {app: cart}, annotations: {opsdeck.io/commit: "$OLD_COMMIT"}}
      spec: &pod
        nodeName: worker
        containers:
          - name: app
            image: shop:1
            envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: seen-secret-here}}]
            env:
              - {name: DB_PASSWORD, value: "«old-revision»"}
              - {name: MODE, value: seen-old-revision-here}
  status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: apps/v1
  kind: ReplicaSet
  metadata:
    namespace: shop
    name: cart-1
    labels: {app: cart}
    annotations: {deployment.kubernetes.io/revision: "1"}
    ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: cart, controller: true}]
  spec: *spec
  status: {replicas: 1, readyReplicas: 1, availableReplicas: 1}
- apiVersion: example.test/v1
  kind: Database
  metadata: {namespace: shop, name: orders}
  spec:
    owner: seen-custom-resource-here
    password: "«custom-resource»"
    settings: [{key: DB_PASSWORD, value: "«custom-pair»"}, {key: MODE, value: seen-custom-pair-here}]
  status:
    conditions:
      - {type: Ready, status: "True", message: "uses postgres://app:«custom-status»@seen-custom-status-here/orders"}

# Each route needs an object of its kind.
- apiVersion: platform.chatcli.io/v1alpha1
  kind: Runbook
  metadata: {namespace: shop, name: restart}
  spec:
    description: Restarts the workload.
    trigger: {signalType: oom_kill, resourceKind: Deployment, severity: low}
    steps: [{name: Restart, action: RestartDeployment, params: {note: seen-runbook-here, password: "«runbook»"}}]
- apiVersion: platform.chatcli.io/v1alpha1
  kind: ServiceLevelObjective
  metadata: {namespace: shop, name: availability}
  spec:
    serviceName: cart
    enabled: false
    indicator: {type: availability, metricSource: issues}
    target: {percentage: 99.9, window: 30d}
- apiVersion: platform.chatcli.io/v1alpha1
  kind: Instance
  metadata: {namespace: shop, name: assistant}
  spec: {provider: OPENAI}
- apiVersion: platform.chatcli.io/v1alpha1
  kind: ClusterRegistration
  metadata: {namespace: shop, name: east}
  spec: {displayName: East, environment: prod, tier: critical, kubeconfigSecretRef: {name: east}}
