start:
  - node: node-{1..3}
  - apply:
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: db, namespace: shop, uid: uid-db}
      spec:
        replicas: 2
        selector: {matchLabels: {app: db}}
        template:
          metadata: {labels: {app: db}}
          spec: {containers: [{name: db, image: "postgres:16.4"}]}
      status: {observedGeneration: 1, replicas: 2, readyReplicas: 2, updatedReplicas: 2}
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: db-0
        namespace: shop
        labels: {app: db, role: primary}
        ownerReferences:
          - {apiVersion: apps/v1, kind: StatefulSet, name: db, uid: uid-db, controller: true}
      spec: {nodeName: node-1, containers: [{name: db, image: "postgres:16.4"}]}
      status:
        phase: Running
        conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-22T12:00:00Z"}]
  - apply:
      apiVersion: v1
      kind: Pod
      metadata:
        name: db-1
        namespace: shop
        labels: {app: db, role: replica}
        ownerReferences:
          - {apiVersion: apps/v1, kind: StatefulSet, name: db, uid: uid-db, controller: true}
      spec: {nodeName: node-2, containers: [{name: db, image: "postgres:16.4"}]}
      status:
        phase: Running
        conditions: [{type: Ready, status: "True", lastTransitionTime: "2026-09-22T12:00:00Z"}]
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: db-rw, namespace: shop}
      spec: {selector: {app: db, role: primary}, ports: [{port: 5432, targetPort: 5432}]}
  - deployment: "shop/orders, shop/cart"
    env: {DATABASE_URL: "postgres://app@db-rw:5432/app"}
at 30s:
  - {patch: Pod/shop/db-0, with: {metadata: {labels: {role: replica}}}}
  - crash: "shop/orders, shop/cart"
    lines: ['dial tcp db-rw:5432: connect: connection refused']
end: 3m
expect:
  incidents:
    - {object: shop/db-rw, severity: critical}
  pages:
    - {object: shop/db-rw, at: 1m..1m15s}
  proposals: []
