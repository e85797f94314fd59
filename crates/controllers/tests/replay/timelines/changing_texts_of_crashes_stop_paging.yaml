# Each crash names another customer, so no two errors are alike.
start:
  - node: node-1
  - deployment: shop/cart
at 5s:
  - {crash: shop/cart, lines: ["panic: customer alpha has no plan"]}
at 1m:
  - {crash: shop/cart, lines: ["panic: customer bravo has no plan"]}
at 2m:
  - {crash: shop/cart, lines: ["panic: customer delta has no plan"]}
at 4m:
  - {crash: shop/cart, lines: ["panic: customer hotel has no plan"]}
at 8m:
  - {crash: shop/cart, lines: ["panic: customer oscar has no plan"]}
end: 12m
expect:
  incidents: [{object: shop/cart, count: 3}]
  pages: [{object: shop/cart, count: 3}]
  proposals: []
