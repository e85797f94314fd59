start:
  - node: node-1
  - deployment: data/postgres
  - {deployment: shop/web, env: {DB_URL: "http://postgres.data.svc.cluster.local:8080"}}
at 10s:
  - {silence: upgrade, with: {namespace: data, duration: 1h}}
at 1m:
  - {crash: data/postgres, lines: ["panic: assignment to entry in nil map"]}
at 2m:
  - {crash: shop/web, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
end: 4m
expect:
  incidents: [{object: data/postgres}]
  pages: [{object: data/postgres, at: 2m..2m30s, text: "The problem affects shop/web, which the silence does not"}]
  proposals: []
