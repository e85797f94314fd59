start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
at 5s:
  - {crash: shop/cart, lines: ["FATAL dial tcp db.example.com:5432: connect: connection refused"]}
at 30s:
  - {crash: shop/cart, lines: ["FATAL could not connect to the database: timeout expired"]}
at 2m:
  - crash: shop/cart
    lines: ['connection to server at "db.example.com", port 5432 failed: FATAL: sorry, too many clients already']
end: 4m
expect:
  incidents: [{resolved: never}]
  pages: [{resolved: never}]
  proposals: []
