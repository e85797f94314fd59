# The metric of the client exists only while its requests fail.
start:
  - node: node-1
  - deployment: data/db
  - {deployment: shop/cart, env: {DB_URL: "http://db.data:8080"}}
at 10s:
  - {crash: data/db, lines: ["PANIC: could not write to file: No space left on device"]}
  - {log: shop/cart, every: 5s, lines: ["Error: connect ECONNREFUSED db.data:8080"]}
  - {metric: shop/cart, success_ratio: 0.05}
at 3m:
  - recover: data/db, shop/cart
end: 7m
expect:
  incidents: [{object: data/db}]
  pages: [{object: data/db}]
  proposals: []
