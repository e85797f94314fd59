start:
  - node: node-1
  - deployment: shop/checkout
  - {rollout: shop/checkout, image: registry.example.com/checkout:2.0}
  - {fail-pull: shop/checkout, revision: 2}
  - deployment: shop/cart
  - {crash: shop/cart, lines: ["panic: assignment to entry in nil map"]}
at 2m:
  - {unready: shop/checkout}
  - recover: shop/cart
at 12m:
  - {crash: shop/cart, lines: ["panic: assignment to entry in nil map"]}
end: 13m
expect:
  incidents: []
  pages: []
  proposals: []
