start:
  - node: node-1
  - deployment: shop/orders
  - {deployment: shop/proxy, env: {UPSTREAM: "http://orders:8080"}}
  - {log: shop/proxy, every: 1s, lines: [POST /orders 200 8.412 ms - 148]}
  - {log: shop/orders, every: 1s, lines: [order stored]}
at 2m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - {log: shop/orders, revision: 2, every: 3s, lines: ["OSError: the report cannot be written"]}
end: 4m
expect: {incidents: [], proposals: [], pages: [], verdicts: [{object: shop/orders, state: Watching}]}
