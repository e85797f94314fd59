# cart has a bug of its own, which somebody acknowledges. Then it also loses its database.
invariants: [pager]
start:
  - node: node-1
  - deployment: shop/cart, bank/ledger, data/postgres
at 8s:
  - {crash: shop/cart, lines: ["panic: shop cart has no plan"], for: 3m}
at 39s:
  - {person: shop/cart, does: acknowledge}
at 50s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"], for: 2m}
  - crash: bank/ledger
    lines: &refused ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]
    for: 2m
at 80s:
  - {crash: shop/cart, lines: *refused, for: 90s}
end: 20m
