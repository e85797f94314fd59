start:
  - node: node-1
  - deployment: shop/orders
  - {metric: shop/orders, requests_per_second: 20, success_ratio: 1}
at 1m:
  - {metric: shop/orders, success_ratio: 0.2}
at 2m30s:
  - prometheus: down
end: 8m
expect:
  incidents:
    - {object: shop/orders, resolved: never, text: Prometheus has no new data}
  pages: []
  proposals: []
