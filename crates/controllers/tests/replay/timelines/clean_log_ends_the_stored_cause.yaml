# The password is corrected, and the same pods then fail their probe with a clean log.
start:
  - node: node-1
  - {deployment: shop/orders, replicas: 1}
at 1m:
  - {crash: shop/orders, lines: ['FATAL: password authentication failed for user "orders"'], for: 1m}
at 2m:
  - {unready: shop/orders, message: "HTTP probe failed with statuscode: 503"}
  - {log: shop/orders, every: 5s, lines: ["INFO warming the cache"]}
end: 15m
expect:
  incidents:
    - {object: shop/orders, cause: ProbeFailed}
  pages:
    - {object: shop/orders}
  proposals: []
