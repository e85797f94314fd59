# All pods stay ready.
start:
  - node: node-1
  - {deployment: shop/orders, replicas: 2}
  - log: shop/orders
    every: 500ms
    lines: ['{"method":"POST","path":"/orders","status":201,"duration_ms":12}']
at 5m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - log: shop/orders
    revision: 2
    every: 500ms
    instead: true
    lines: ['{"method":"POST","path":"/orders","status":500,"duration_ms":12}']
end: 7m
expect:
  incidents:
    - {object: shop/orders, cause: RequestsFail, at: 5m..6m, resolved: never}
  proposals:
    - {object: shop/orders, actions: RollbackDeployment, state: WaitingForApproval}
  pages:
    - {object: shop/orders, at: 5m..6m}
