# A reopened incident has paged already, so the wait that keeps a relapse quiet does not apply.
start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
at 5s:
  - {crash: shop/cart, pod: 1, lines: &panic ["panic: the cart has no plan"]}
at 30s:
  - {person: shop/cart, does: resolve}
at 1m:
  - {crash: shop/cart, lines: *panic}
at 1m30s:
  - {person: shop/cart, does: acknowledge}
at 2m:
  - {person: shop/cart, does: unacknowledge}
end: 2m30s
expect:
  incidents: [{object: shop/cart}]
  pages:
    - {object: shop/cart, at: 1m, acknowledged: 1m30s}
    - {object: shop/cart, at: 2m..2m2s, acknowledged: never}
  proposals: []
