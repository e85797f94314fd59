# The proxy gets a good release. Then that of the server loses a route, which both log.
start:
  - node: node-1
  - deployment: shop/orders
  - {deployment: shop/proxy, env: {UPSTREAM: "http://orders:8080"}}
  - {log: "shop/orders, shop/proxy", every: 2s, lines: [GET /orders/17 200 2ms, GET /carts/4 200 2ms]}
at 1m:
  - {rollout: shop/proxy, image: registry.example.com/proxy:2.0}
at 1m40s:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
at 1m43s:
  - log: shop/orders, shop/proxy
    every: 2s
    instead: true
    lines: [GET /orders/17 200 2ms, GET /carts/4 404 2ms]
end: 3m10s
expect:
  incidents: []
  proposals: []
  pages: []
  verdicts:
    - {object: shop/orders, state: Failed}
    - {object: shop/proxy, state: Watching}
