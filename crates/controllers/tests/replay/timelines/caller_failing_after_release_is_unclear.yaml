# During the soak time of two releases, a proxy fails after a release of its own. It calls only one
# of the two workloads.
start:
  - node: node-1
  - deployment: shop/orders, shop/mailer
  - {deployment: shop/proxy, env: {UPSTREAM: "http://orders:8080"}}
  - {log: shop/proxy, every: 2s, lines: [GET /orders/17 200 2ms]}
at 30s:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - {rollout: shop/mailer, image: registry.example.com/mailer:2.0}
at 3m:
  - {rollout: shop/proxy, image: registry.example.com/proxy:2.0}
  - {log: shop/proxy, revision: 2, every: 2s, instead: true, lines: [GET /orders/17 500 2ms]}
end: 6m
expect:
  incidents: [{object: shop/proxy}]
  proposals: [{object: shop/proxy}]
  pages: [{object: shop/proxy}]
  verdicts:
    - {object: shop/mailer, state: Healthy}
    - {object: shop/orders, state: Unclear}
    - {object: shop/proxy, state: Failed}
