start:
  - node: node-1
  - deployment: shop/orders
  - {metric: shop/orders, requests_per_second: 20, success_ratio: 1}
at 1m:
  - {metric: shop/orders, success_ratio: 0.2}
at 2m30s:
  - delete: Deployment/shop/orders
  - delete: Service/shop/orders
end: 5m
expect:
  incidents:
    - {object: shop/orders, resolved: 4m30s..5m, text: " deleted at"}
  pages: []
  proposals: []
