# A tenant deletes the merged incident whose alert the root continues.
start:
  - node: node-1
  - deployment: data/postgres
  - {deployment: "shop/web, bank/api", env: {DB_URL: "http://postgres.data.svc.cluster.local:8080"}}
at 1m:
  - {crash: shop/web, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 2m:
  - {crash: data/postgres, lines: ["panic: assignment to entry in nil map"]}
at 3m:
  - delete: Issue/shop/web
end: 3m30s
expect:
  incidents: [{object: shop/web}, {object: data/postgres}]
  pages:
    - {object: shop/web, root: data/postgres, resolved: never}
  proposals: []
