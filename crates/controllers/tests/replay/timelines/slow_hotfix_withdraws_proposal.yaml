start:
  - node: node-1
  - {deployment: shop/checkout, replicas: 2, startup: 40s}
  - {metric: shop/checkout, success_ratio: 1, requests_per_second: 20}
at 1m:
  - {rollout: shop/checkout, image: registry.example.com/checkout:2.0}
  - {metric: shop/checkout, revision: 2, success_ratio: 0.2}
at 6m:
  - {rollout: shop/checkout, image: registry.example.com/checkout:2.1}
end: 10m
expect:
  incidents: [{object: shop/checkout}]
  proposals: [{at: 1m..6m, state: Withdrawn, text: watches that repair}]
  pages: [{object: shop/checkout, at: 3m40s..4m30s}]
