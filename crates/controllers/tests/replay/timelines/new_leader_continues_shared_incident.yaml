# The leader is replaced while a database outside of the cluster is down.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..6}/api", env: {DATABASE_URL: "postgres://app@db.example.com:5432/app"}}
  - {deployment: shop/cart}
at 1m:
  - crash: "team-{1..6}/api"
    lines: ["dial tcp db.example.com:5432: connect: connection refused"]
at 1m40s:
  - {restart: opsdeck}
end: 5m
expect:
  incidents:
    - {kind: Host, object: db.example.com, resolved: never}
  pages:
    - {object: db.example.com, at: 1m..1m40s, resolved: never}
  proposals: []
