# The errors name no server, and a restart of one client would not free the connections of the others.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger, zoo/tickets", env: {DB_HOST: main.db.example.net}}
at 10s:
  - {crash: shop/cart, lines: ["panic: Error 1040: Too many connections"]}
  - {crash: "bank/ledger, zoo/tickets", lines: ["pymysql.err.OperationalError: (1040, 'Too many connections')"]}
end: 1m30s
expect:
  incidents: [{object: main.db.example.net}]
  pages: [{object: main.db.example.net}]
  proposals: []
