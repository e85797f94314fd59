start:
  - node: node-1
  - {deployment: shop/checkout, replicas: 2}
at 1m:
  - {rollout: shop/checkout, env: {CURRENCY: ""}}
  - {crash: shop/checkout, revision: 2, lines: ["panic: CURRENCY must not be empty"]}
at 2m:
  - {rollout: shop/checkout, replicas: 3}
at 3m:
  - approve: shop/checkout
end: 6m
expect:
  incidents: [{object: shop/checkout}]
  proposals: [{at: 1m..1m20s, state: Fixed}]
  pages: []
