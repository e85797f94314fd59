start:
  - node: node-1
  - deployment: shop/orders
  - {metric: shop/orders, requests_per_second: 20, success_ratio: 1}
at 1m:
  - {metric: shop/orders, success_ratio: 0.2}
at 2m30s:
  - prometheus: down
at 10m30s:
  - recover: shop/orders
  - prometheus: up
end: 14m30s
expect:
  incidents:
    - {object: shop/orders, cause: RequestsFail, resolved: 12m30s..14m30s, text: "recovered: healthy"}
  messages:
    - {event: opened}
    - {event: resolved, at: 12m30s..14m30s}
  pages: []
  proposals: []
