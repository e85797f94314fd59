start:
  - node: node-{1..3}
  - {deployment: shop/orders, replicas: 3}
  - {deployment: shop/gateway, replicas: 2, env: {ORDERS_URL: "http://orders:8080"}}
  - log: shop/orders, shop/gateway
    every: 500ms
    lines: ['{"method":"POST","path":"/orders","status":201,"duration_ms":12}']
  - {metric: shop/orders, requests_per_second: 6, success_ratio: 1}
at 5m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
at 12m:
  - {rollout: shop/gateway, replicas: 4}
end: 20m
expect: {incidents: [], pages: [], proposals: [], messages: []}
