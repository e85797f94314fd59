start:
  - node: node-1
  - deployment: data/postgres
  - {deployment: "shop/web, bank/api", env: {DB_URL: "http://postgres.data.svc.cluster.local:8080"}}
at 1m:
  - {rollout: shop/web, image: registry.example.com/web:2.0}
  - {crash: shop/web, revision: 2, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 2m:
  - {crash: data/postgres, lines: ["panic: assignment to entry in nil map"]}
end: 3m
expect:
  incidents:
    - {object: shop/web, resolved: 2m..2m10s, text: superseded}
    - {object: data/postgres, resolved: never}
  pages: [{object: data/postgres, at: 2m..2m10s}]
  proposals: [{object: shop/web, state: Withdrawn}]
