start:
  - node: node-1
  - {deployment: shop/checkout, replicas: 2}
at 1m:
  - {rollout: shop/checkout, env: {CURRENCY: ""}}
  - {crash: shop/checkout, revision: 2, lines: ["panic: CURRENCY must not be empty"]}
at 2m:
  - approve: shop/checkout
end: 5m
expect:
  incidents:
    - {object: shop/checkout, cause: ApplicationCrash, at: 1m..1m10s, resolved: 4m..5m}
  proposals:
    - {object: shop/checkout, state: Fixed}
  pages: []
