# A third of the requests fails, then a fifth, and then a third again. Opsdeck restarts in between.
start:
  - node: node-1
  - {deployment: shop/orders, replicas: 2}
  - {metric: shop/orders, requests_per_second: 20, success_ratio: 1}
at 2m:
  - {metric: shop/orders, requests_per_second: 20, success_ratio: 0.67}
at 5m:
  - {metric: shop/orders, success_ratio: 0.82}
at 6m:
  - restart: opsdeck
at 8m:
  - {metric: shop/orders, success_ratio: 0.67}
end: 11m
expect:
  incidents: [{object: shop/orders, cause: RequestsFail, severity: critical, resolved: never}]
  pages: [{object: shop/orders, at: 4m..4m45s, resolved: never}]
  proposals: []
