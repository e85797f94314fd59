# MongoDB is down, and acknowledged. Its neighbors then fail with Postgres: `cart` has lost an
# outside one, `labels` one without an address, and that of `prices` has answered.
start:
  - node: node-1
  - {deployment: shop/documents, image: "mongo:8.0"}
  - deployment: shop/cart
  - {deployment: "shop/labels, shop/prices", env: {MONGO_HOST: documents}}
at 10s:
  - {crash: shop/documents, reason: OOMKilled, exit: 137}
at 30s:
  - acknowledge: shop
at 1m30s:
  - crash: shop/cart
    lines: ['psycopg2.OperationalError: connection to server at "x.rds.amazonaws.com", port 5432 failed: Connection refused']
at 2m45s:
  - {crash: shop/labels, lines: ["PG::ConnectionBad: could not connect to server: Connection refused"]}
at 3m:
  - {crash: shop/prices, lines: ['psycopg2.errors.UndefinedColumn: column "discount" does not exist']}
end: 3m15s
expect:
  incidents: [{object: shop/documents}, {object: "shop/cart, shop/labels, shop/prices", count: 3}]
  pages:
    - {object: shop/documents}
    - {object: shop/cart, at: 1m30s..1m45s}
    - {object: shop/labels, at: 2m45s..3m}
    - {object: shop/prices, at: 3m..3m15s}
  proposals: []
