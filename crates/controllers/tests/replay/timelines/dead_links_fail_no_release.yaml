# After the release, a scanner asks for a route that has never worked, and some carts do not exist.
start:
  - node: node-1
  - deployment: shop/orders
  - {log: shop/orders, every: 2s, lines: [GET /orders/17 200 2ms, GET /carts/4 200 2ms, GET /stock 200 2ms]}
at 1m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - {log: shop/orders, revision: 2, every: 2s, lines: [GET /wp-admin 404 2ms, GET /carts/5 404 2ms]}
end: 3m
expect: {incidents: [], proposals: [], pages: [], verdicts: [{object: shop/orders, state: Watching}]}
