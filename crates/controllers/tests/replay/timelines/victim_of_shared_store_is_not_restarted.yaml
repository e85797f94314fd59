# Any client can hold the locks for which the connections of the pool wait.
start:
  - node: node-1
  - {deployment: shop/postgres, image: "postgres:16"}
  - {deployment: shop/orders, replicas: 2, env: &database {DATABASE_URL: "postgres://postgres:8080/shop"}}
  - {deployment: shop/reports, env: *database}
  - {log: shop/orders, every: 1s, lines: [POST /orders 200 8.412 ms - 148]}
at 1m:
  - log: shop/orders
    every: 1s
    instead: true
    lines: ["ERROR connection pool exhausted", POST /orders 500 8.412 ms - 148]
end: 3m
expect:
  incidents: [{object: shop/orders}]
  proposals: []
  pages: [{object: shop/orders, text: 2 workloads use Deployment shop/postgres}]
