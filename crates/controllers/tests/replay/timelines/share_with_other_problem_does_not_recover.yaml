# The database returns, but one of its clients has begun to crash for a reason of its own.
start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
  - {deployment: bank/ledger, replicas: 2}
at 10s:
  - {crash: shop/cart, for: 250s, lines: &refused ["FATAL dial tcp db.example.com:5432: connect: connection refused"]}
at 1m30s:
  - {crash: bank/ledger, for: 170s, lines: *refused}
at 3m15s:
  - {crash: bank/ledger, lines: ["panic: bank ledger has no plan"]}
end: 14m
expect:
  incidents: [{object: shop/cart}, {object: db.example.com, resolved: 6m..14m}, {object: bank/ledger, resolved: never}]
  pages:
    - {object: shop/cart, at: 10s..30s}
    - {object: bank/ledger, resolved: never}
  proposals: []
