# An admin has acknowledged the first client, so the host that shows later wakes nobody.
invariants: [pager]
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger", env: {DATABASE_URL: "postgres://db.example.com:5432/app"}}
at 5s:
  - {crash: shop/cart, lines: ["dial tcp db.example.com:5432: connect: connection refused"]}
at 1m:
  - {person: shop/cart, does: acknowledge}
at 1m10s:
  - {crash: bank/ledger, lines: ["dial tcp db.example.com:5432: connect: connection refused"]}
end: 2m30s
expect:
  incidents: [{object: shop/cart}, {kind: Host}]
  pages: [{object: shop/cart, acknowledged: 1m..1m2s, resolved: never}]
  proposals: []
