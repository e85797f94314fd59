start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
at 5s, 2m20s:
  - {crash: shop/cart, lines: ["panic: there is no plan"]}
at 1m, 4m:
  - {crash: shop/cart, lines: ["FATAL the font table is truncated"]}
end: 7m
expect:
  incidents: [{object: shop/cart, stage: Resolved}, {object: shop/cart, resolved: never}]
  pages: [{object: shop/cart, count: 2}]
  proposals: []
