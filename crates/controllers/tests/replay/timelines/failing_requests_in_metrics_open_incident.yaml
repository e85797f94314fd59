# All pods stay ready, and log nothing.
start:
  - node: node-1
  - {deployment: shop/orders, replicas: 2}
  - {metric: shop/orders, requests_per_second: 20, success_ratio: 1}
at 5m:
  - {metric: shop/orders, success_ratio: 0.02, for: 5m}
end: 17m
expect:
  incidents:
    - {object: shop/orders, cause: RequestsFail, at: 5m..6m30s, resolved: 12m..14m}
  pages:
    - {object: shop/orders, at: 5m..6m30s, resolved: 15m..17m}
  proposals: []
