# Both clients of an outside database begin to fail for another reason, so nothing shows that the
# database has returned.
start:
  - node: node-1
  - deployment: data/postgres
  - {deployment: shop/cart, replicas: 2}
  - {deployment: bank/ledger, replicas: 2}
at 10s:
  - {crash: "shop/cart, bank/ledger", lines: ["FATAL dial tcp db.example.com:5432: connect: connection refused"]}
at 1m30s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
  - {crash: shop/cart, lines: &inside ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 2m50s:
  - {crash: bank/ledger, lines: *inside}
end: 9m
expect:
  incidents: [{object: db.example.com, resolved: 3m..9m, text: superseded}, {object: data/postgres, resolved: never}]
  pages:
    - {object: db.example.com}
    - {object: data/postgres, resolved: never}
  proposals: []
