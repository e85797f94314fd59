# Two teams have each lost their own password for one host.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger", env: {DB_HOST: db.example.com}}
at 10s:
  - {crash: shop/cart, lines: ['FATAL: password authentication failed for user "carts"']}
  - {crash: bank/ledger, lines: ['FATAL: password authentication failed for user "books"']}
end: 1m10s
expect:
  incidents: [{object: "shop/cart, bank/ledger", count: 2, resolved: never}]
  pages: [{object: "shop/cart, bank/ledger", count: 2}]
  proposals: []
