# One old fault returns after a recovery, and the other reaches a caller.
start:
  - node: node-1
  - deployment: shop/cart, shop/postgres
  - {deployment: shop/web, env: {DB_URL: "http://postgres:8080"}}
  - {crash: "shop/cart, shop/postgres", lines: ["panic: assignment to entry in nil map"]}
at 1m30s:
  - recover: shop/cart
at 6m:
  - {crash: shop/web, lines: ["FATAL dial tcp postgres:8080: connect: connection refused"]}
at 19m:
  - {crash: shop/cart, lines: ["panic: assignment to entry in nil map"]}
end: 20m
expect:
  incidents: [{object: shop/cart, resolved: never}, {object: shop/postgres}]
  pages:
    - {text: "installation of Opsdeck: 2", resolved: 6m..19m10s}
    - {object: shop/postgres, at: 6m..6m10s, resolved: never}
    - {object: shop/cart, at: 19m..19m10s, resolved: never}
  proposals: []
