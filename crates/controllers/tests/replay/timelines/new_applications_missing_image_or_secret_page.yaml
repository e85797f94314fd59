# One new application lacks its image, and another its Secret. Waiting helps neither, although a
# database of the first is still starting.
start:
  - {node: "node-{1..3}"}
  - {deployment: shop/web}
at 1m:
  - {deployment: loyalty/postgres, startup: 2m30s}
  - patch: Deployment/loyalty/postgres
    with:
      spec:
        template:
          spec:
            containers:
              - name: app
                image: "postgres:16.4"
                ports: [{containerPort: 5432, protocol: TCP}]
                readinessProbe: {exec: {command: [pg_isready]}}
  - patch: Service/loyalty/postgres
    with: {spec: {ports: [{port: 5432, targetPort: 5432, protocol: TCP}]}}
  - {deployment: loyalty/api, env: {DATABASE_URL: "postgres://app@postgres:5432/app"}}
  - {fail-pull: loyalty/api}
  - apply:
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: sender, namespace: mail, uid: uid-sender}
      spec:
        replicas: 1
        serviceName: sender
        selector: {matchLabels: {app: sender}}
        template:
          metadata: {labels: {app: sender}}
          spec:
            containers:
              - name: app
                image: "registry.example.com/sender:1.0"
                ports: [{containerPort: 8080, protocol: TCP}]
                readinessProbe: {httpGet: {path: "/healthz", port: 8080}, periodSeconds: 10}
                envFrom: [{secretRef: {name: smtp}}]
      status:
        observedGeneration: 1
        replicas: 1
        readyReplicas: 0
        availableReplicas: 0
        updatedReplicas: 1
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: sender, namespace: mail}
      spec: {selector: {app: sender}, ports: [{port: 8080, targetPort: 8080}]}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: sender-0
        namespace: mail
        labels: {app: sender}
        ownerReferences:
          - apiVersion: apps/v1
            kind: StatefulSet
            name: sender
            uid: uid-sender
            controller: true
      spec:
        containers:
          - name: app
            image: "registry.example.com/sender:1.0"
            ports: [{containerPort: 8080, protocol: TCP}]
            readinessProbe: {httpGet: {path: "/healthz", port: 8080}, periodSeconds: 10}
            envFrom: [{secretRef: {name: smtp}}]
        nodeName: node-1
      status:
        phase: Pending
        startTime: "2026-09-23T12:01:00Z"
        conditions:
          - {type: PodScheduled, status: "True", lastTransitionTime: "2026-09-23T12:01:00Z"}
          - {type: Ready, status: "False", lastTransitionTime: "2026-09-23T12:01:00Z"}
        containerStatuses:
          - name: app
            image: "registry.example.com/sender:1.0"
            imageID: ""
            ready: false
            restartCount: 0
            state:
              waiting: {reason: CreateContainerConfigError, message: 'secret "smtp" not found'}
end: 2m40s
expect:
  incidents:
    - {object: loyalty/api, at: 1m..2m10s}
    - {object: mail/sender, at: 1m..2m10s}
  pages:
    - {object: loyalty/api, at: 1m..2m10s}
    - {object: mail/sender, at: 1m..2m10s}
  proposals: []
