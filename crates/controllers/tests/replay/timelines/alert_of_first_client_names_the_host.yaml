# A database fails over. The first client pages alone, and its alert then learns the cause.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..6}/api", env: {DATABASE_URL: "postgres://app@db.example.com:5432/app"}}
  - {deployment: shop/cart}
at 1m:
  - crash: team-1/api
    lines: ["dial tcp db.example.com:5432: connect: connection refused"]
at 1m40s:
  - crash: "team-{2..6}/api"
    lines: ["dial tcp db.example.com:5432: connect: connection refused"]
end: 3m30s
expect:
  incidents:
    - {object: team-1/api, resolved: 1m40s..3m}
    - {kind: Host, object: db.example.com}
  pages:
    - {object: team-1/api, root: db.example.com, resolved: never}
  proposals: []
