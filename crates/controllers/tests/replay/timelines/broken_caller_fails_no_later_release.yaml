# The release of the proxy loses a route. A good one of the server, without an access log, follows.
start:
  - node: node-1
  - deployment: shop/orders
  - {deployment: shop/proxy, env: {UPSTREAM: "http://orders:8080"}}
  - {log: shop/proxy, every: 2s, lines: [GET /orders/17 200 2ms, GET /carts/4 200 2ms]}
at 2m:
  - {rollout: shop/proxy, image: registry.example.com/proxy:2.0}
  - {log: shop/proxy, revision: 2, every: 2s, instead: true, lines: [GET /orders/17 200 2ms, GET /carts/4 404 2ms]}
at 2m27s:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
end: 4m
expect:
  incidents: []
  proposals: []
  pages: []
  verdicts:
    - {object: shop/proxy, state: Failed}
    - {object: shop/orders, state: Watching}
