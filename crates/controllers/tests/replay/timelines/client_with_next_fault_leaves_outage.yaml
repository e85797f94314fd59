# Both clients have lost the database. Later, one crashes with an error of its own.
invariants: [pager]
start:
  - node: node-1
  - deployment: data/postgres
  - {deployment: "shop/orders, bank/ledger", env: {DATABASE_URL: "postgres://postgres.data.svc.cluster.local:8080/app"}}
at 5s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
  - crash: shop/orders, bank/ledger
    lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]
at 30s:
  - {person: data/postgres, does: acknowledge}
at 1m:
  - {crash: shop/orders, lines: ["FATAL checksum mismatch in /etc/orders/tax.bin"]}
end: 3m
expect:
  incidents: [{object: data/postgres, resolved: never}, {object: shop/orders, resolved: never}]
  pages:
    - {object: data/postgres, acknowledged: 30s, resolved: never}
    - {object: shop/orders, at: 1m..2m, acknowledged: never}
  proposals: []
