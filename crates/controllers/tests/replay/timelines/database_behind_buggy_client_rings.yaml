# cart pages for its own bug, which is acknowledged only in the pager. It joins the database before
# that has paged.
invariants: [pager]
start:
  - node: node-1
  - {deployment: "shop/cart, data/postgres", replicas: 2}
at 5s:
  - {crash: shop/cart, for: 390s, lines: ["panic: assignment to entry in nil map"]}
at 30s:
  - {in-pager: shop/cart, does: acknowledge}
at 2m35s:
  - {crash: shop/cart, for: 4m, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 3m15s:
  - {crash: data/postgres, for: 200s, lines: ["panic: the disk is read-only"]}
end: 30m
