# The release no longer has one of its three routes. The others work.
start:
  - node: node-1
  - deployment: shop/orders
  - {log: shop/orders, every: 2s, lines: [GET /orders/17 200 2ms, GET /carts/4 200 2ms, GET /stock 200 2ms]}
at 1m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - log: shop/orders
    revision: 2
    every: 2s
    instead: true
    lines: [GET /orders/17 200 2ms, GET /carts/5 404 2ms, GET /stock 200 2ms]
end: 2m30s
expect:
  incidents: []
  proposals: []
  pages: []
  verdicts:
    - {object: shop/orders, state: Failed, text: requests fail}
