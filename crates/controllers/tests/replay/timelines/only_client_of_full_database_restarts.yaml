# Nothing has changed, and only one workload can hold the connections.
start:
  - node: node-1
  - {deployment: shop/postgres, image: "postgres:16"}
  - {deployment: shop/orders, replicas: 2, env: {DATABASE_URL: "postgres://postgres:8080/shop"}}
  - {log: shop/orders, every: 1s, lines: [POST /orders 200 8.412 ms - 148]}
at 1m:
  - log: shop/orders
    every: 1s
    instead: true
    lines: ["psycopg2.OperationalError: FATAL:  sorry, too many clients already", POST /orders 500 8.412 ms - 148]
end: 3m
expect:
  incidents: [{object: "shop/orders, shop/postgres", cause: DatabaseConnectionsExhausted}]
  proposals: [{object: shop/orders, actions: RestartDeployment, state: WaitingForApproval}]
  pages: [{object: "shop/orders, shop/postgres"}]
