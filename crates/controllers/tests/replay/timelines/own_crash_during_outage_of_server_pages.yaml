# Both clients have the address of the database, but one fails later, and for another reason.
start:
  - node: node-1
  - {deployment: shop/db, image: "postgres:16"}
  - {deployment: "shop/cart, shop/labels", env: {DB_HOST: db}}
at 10s:
  - {crash: shop/db, reason: OOMKilled, exit: 137}
at 1m:
  - {crash: shop/cart, lines: ["FATAL the database has not answered three pings"]}
  - {crash: shop/labels, lines: ["FATAL the font table is truncated"]}
end: 1m30s
expect:
  incidents: [{object: shop/db}, {object: shop/labels}]
  pages: [{object: shop/db}, {object: shop/labels, at: 1m..1m10s}]
  proposals: []
