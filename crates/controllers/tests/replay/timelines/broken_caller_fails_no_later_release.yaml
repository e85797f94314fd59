# The release of a proxy loses a route. A good one of its server, without an access log, follows:
# in shop before the proxy has an earlier level, and in team just after that.
# In shop, either release can explain the errors, so none fails.
start:
  - node: node-1
  - deployment: shop/orders, team/orders
  - {deployment: "shop/proxy, team/proxy", env: {UPSTREAM: "http://orders:8080"}}
  - {log: "shop/proxy, team/proxy", every: 2s, lines: [GET /orders/17 200 2ms, GET /carts/4 200 2ms]}
at 2m:
  - {rollout: "shop/proxy, team/proxy", image: registry.example.com/proxy:2.0}
  - log: shop/proxy, team/proxy
    revision: 2
    every: 2s
    instead: true
    lines: [GET /orders/17 200 2ms, GET /carts/4 404 2ms]
at 2m12s:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
at 2m30s:
  - {rollout: team/orders, image: registry.example.com/orders:2.0}
end: 4m
expect:
  incidents: []
  proposals: []
  pages: []
  verdicts:
    - {object: shop/proxy, state: Watching}
    - {object: shop/orders, state: Watching}
    - {object: team/proxy, state: Failed}
    - {object: team/orders, state: Watching}
