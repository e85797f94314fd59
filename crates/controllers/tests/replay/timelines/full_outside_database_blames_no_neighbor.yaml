# The namespace has a Postgres of its own, but the error names another one.
start:
  - node: node-1
  - {deployment: shop/postgres, image: "postgres:17"}
  - deployment: shop/cart
at 10s:
  - crash: shop/cart
    lines:
      - 'psycopg2.OperationalError: connection to server at "postgres.c9ak.rds.amazonaws.com", port 5432 failed: FATAL:  sorry, too many clients already'
end: 1m
expect:
  incidents: [{object: shop/cart}]
  pages: [{object: shop/cart}]
  proposals: []
