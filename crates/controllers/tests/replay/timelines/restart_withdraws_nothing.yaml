start:
  - node: node-1
  - {deployment: shop/checkout, replicas: 2}
at 1m:
  - {rollout: shop/checkout, env: {CURRENCY: ""}}
  - {crash: shop/checkout, revision: 2, lines: ["panic: CURRENCY must not be empty"]}
at 2m30s:
  - patch: Deployment/shop/checkout
    with: {spec: {template: {metadata: {annotations: {kubectl.kubernetes.io/restartedAt: now}}}}}
  - {crash: shop/checkout, revision: 3, lines: ["panic: CURRENCY must not be empty"]}
at 3m:
  - approve: shop/checkout
end: 6m
expect:
  incidents: [{object: shop/checkout}]
  proposals: [{at: 1m..1m20s, state: Fixed}]
  pages: []
