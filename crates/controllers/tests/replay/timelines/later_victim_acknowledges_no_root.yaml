# An admin has acknowledged a failing probe. The database that explains it later has paged before.
invariants: [pager]
start:
  - node: node-1
  - deployment: shop/cart, data/postgres
at 5s:
  - unready: shop/cart
at 20s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 1m20s:
  - {person: shop/cart, does: acknowledge}
at 1m30s:
  - {crash: shop/cart, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
end: 1m50s
expect:
  incidents: [{object: data/postgres}, {object: shop/cart, stage: Resolved}]
  pages: [{object: data/postgres, acknowledged: never}]
  proposals: []
