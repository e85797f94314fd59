invariants: [pager]
start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
at 5s:
  - {crash: shop/cart, lines: ["panic: there is no plan"]}
at 20s:
  - {person: shop/cart, does: resolve}
at 1m:
  - {crash: shop/cart, lines: ["FATAL the font table is truncated"]}
end: 3m
expect:
  incidents:
    - {object: shop/cart, evidence: "panic: there is no plan", stage: Resolved}
    - {object: shop/cart, evidence: FATAL the font table is truncated, resolved: never}
  pages:
    - {object: shop/cart, resolved: 20s}
    - {object: shop/cart, at: 1m30s..2m30s}
  proposals: []
