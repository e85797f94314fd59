# The alert of the first outage is still held, and somebody has acknowledged it in the pager.
# The database that explains the relapse must ring.
invariants: [pager]
start:
  - node: node-1
  - deployment: shop/cart, data/postgres
at 5s:
  - {crash: shop/cart, for: 20s, lines: &refused ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 20s:
  - {in-pager: shop/cart, does: acknowledge}
at 4m:
  - {crash: shop/cart, lines: *refused}
at 4m30s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
end: 5m
expect:
  incidents: [{object: shop/cart, text: superseded}, {object: data/postgres, resolved: never}]
  pages:
    - {object: shop/cart, at: 5s..20s, acknowledged: 20s}
    - {object: data/postgres, at: 4m30s..4m40s, acknowledged: never, resolved: never}
  proposals: []
