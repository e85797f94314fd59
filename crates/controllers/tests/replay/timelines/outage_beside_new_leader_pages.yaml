# An unrelated outage begins just after the leader was replaced in a storm.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..6}/api", env: {DATABASE_URL: "postgres://app@db.example.com:5432/app"}}
  - {deployment: shop/cart}
at 1m:
  - crash: "team-{1..6}/api"
    lines: ["dial tcp db.example.com:5432: connect: connection refused"]
at 1m40s:
  - {restart: opsdeck}
at 1m45s:
  - {crash: shop/cart, lines: ["panic: assignment to entry in nil map"]}
end: 3m
expect:
  incidents:
    - {object: db.example.com}
    - {object: shop/cart}
  pages:
    - {object: db.example.com}
    - {object: shop/cart, at: 1m45s..2m15s}
  proposals: []
