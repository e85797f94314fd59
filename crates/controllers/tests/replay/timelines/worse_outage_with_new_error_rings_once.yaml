# One pod crashes, and then both with another error. The higher severity and the error are one page.
invariants: [pager]
start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
at 5s:
  - {crash: shop/cart, pod: 1, lines: ["panic: there is no plan"]}
at 70s:
  - {crash: shop/cart, lines: ["FATAL the font table is truncated"]}
end: 4m
expect:
  incidents: [{object: shop/cart, stage: Resolved}, {object: shop/cart, resolved: never}]
  pages: [{object: shop/cart, at: 70s..90s, resolved: never}]
  proposals: []
