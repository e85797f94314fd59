# The clients of a database move to a host that is down too. The database is resolved while it fails,
# and reopens when they come back.
invariants: [pager]
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger, data/postgres", replicas: 2}
at 63s:
  - {crash: data/postgres, for: 400s, lines: ["panic: the disk is read-only"]}
  - crash: shop/cart, bank/ledger
    for: 400s
    lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]
at 102s:
  - {crash: bank/ledger, for: 247s, lines: ["FATAL dial tcp db.example.com:5432: connect: connection refused"]}
at 179s:
  - {crash: shop/cart, for: 170s, lines: ["FATAL dial tcp db.example.com:5432: connect: connection refused"]}
at 242s:
  - {person: data/postgres, does: resolve, rights: data}
end: 45m
