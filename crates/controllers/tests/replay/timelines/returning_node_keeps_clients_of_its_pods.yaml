# The database is ready almost three minutes after its node. Its clients reconnect a little later.
start:
  - {node: node-1, labels: {disk: fast}}
  - {node: "node-{2..3}"}
  - {deployment: shop/db, image: "postgres:16", startup: 45s, nodes: node-1}
  - {patch: Deployment/shop/db, with: {spec: {template: {spec: {nodeSelector: {disk: fast}}}}}}
  - {deployment: "shop/api, shop/mailer", nodes: node-2, env: {DB_URL: "postgres://db:8080/shop"}}
at 10s:
  - not-ready: node-1
  - {patch: Node/node-2, with: {metadata: {annotations: {replay/no-retries: "true"}}}}
at 20s:
  - {unready: shop/api, for: 590s}
  - log: shop/api, shop/mailer
    every: 2s
    for: 590s
    lines: ["ERROR pq: dial tcp db:8080: connect: connection refused"]
at 7m:
  - recover: node-1
at 9m:
  - {patch: Node/node-2, with: {metadata: {annotations: {replay/no-retries: null}}}}
end: 12m
expect:
  incidents: [{object: node-1}]
  pages: [{object: node-1, at: 10s..20s}]
  proposals: []
