# The pods never recover. Each incident keeps its own error, also across a restart.
invariants: [pager]
start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
at 5s:
  - {crash: shop/cart, lines: ["panic: there is no plan"]}
at 20s:
  - {person: shop/cart, does: acknowledge}
at 1m:
  - {crash: shop/cart, lines: ["FATAL the font table is truncated"]}
at 90s, 3m:
  - {restart: opsdeck}
end: 4m
expect:
  incidents:
    - {object: shop/cart, evidence: "panic: there is no plan", stage: Resolved}
    - {object: shop/cart, evidence: FATAL the font table is truncated, began: 1m..1m30s, resolved: never}
  pages:
    - {object: shop/cart, acknowledged: 20s, resolved: 1m30s..2m30s}
    - {object: shop/cart, at: 1m30s..2m30s, text: the font table is truncated, acknowledged: never}
  proposals: []
