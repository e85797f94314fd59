# An outside Postgres is down, and acknowledged in the pager. Two further teams then lose a Postgres
# whose address is in a Secret.
invariants: [pager]
start:
  - node: node-1
  - {deployment: "news/feed, blog/web", env: {DATABASE_URL: "postgres://app@db.example.com:5432/app"}}
  - deployment: shop/cart, bank/ledger
at 10s:
  - crash: news/feed, blog/web
    lines: ["FATAL pgx: dial tcp db.example.com:5432: connect: connection refused"]
at 40s:
  - {in-pager: db.example.com, does: acknowledge}
at 1m:
  - {crash: shop/cart, lines: ["psycopg2.OperationalError: could not connect to server: Connection refused"]}
at 2m30s:
  - {crash: bank/ledger, lines: ["PG::ConnectionBad: could not connect to server: Connection refused"]}
end: 3m
expect:
  incidents: [{object: db.example.com}, {object: "shop/cart, bank/ledger", count: 2}]
  pages:
    - {object: db.example.com}
    - {object: shop/cart, at: 1m..2m, text: An outage outside of this namespace may be related.}
    - {object: bank/ledger, at: 2m30s..2m45s}
  proposals: []
