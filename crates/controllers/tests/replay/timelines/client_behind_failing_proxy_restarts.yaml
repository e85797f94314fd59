# The proxy fails with the client of the full database, but holds none of its connections.
start:
  - node: node-1
  - {deployment: shop/postgres, image: "postgres:16"}
  - {deployment: shop/orders}
  - {log: shop/orders, every: 1s, lines: [POST /orders 200 8.412 ms - 148]}
  - {deployment: shop/proxy, env: {UPSTREAM: "http://orders:8080"}}
  - {log: shop/proxy, every: 1s, lines: [POST /orders 200 9.107 ms - 148]}
at 1m:
  - {log: shop/proxy, every: 1s, instead: true, lines: [POST /orders 500 9.107 ms - 148]}
  - {log: shop/postgres, every: 1s, lines: ["2026-01-01 12:01:00.120 UTC [125] FATAL:  sorry, too many clients already"]}
  - log: shop/orders
    every: 1s
    instead: true
    lines:
      - 'psycopg2.OperationalError: connection to server at "postgres", port 8080 failed: FATAL:  sorry, too many clients already'
      - POST /orders 500 8.412 ms - 148
end: 3m
expect:
  incidents: [{object: "shop/orders, shop/postgres", cause: DatabaseConnectionsExhausted}]
  proposals: [{object: shop/orders, actions: RestartDeployment, state: WaitingForApproval}]
  pages: [{object: "shop/orders, shop/postgres"}]
