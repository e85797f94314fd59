# The fault began a day ago, while Opsdeck was down.
installed: 48h
start:
  - node: node-1
  - deployment: shop/checkout
  - {crash: shop/checkout, lines: ["panic: assignment to entry in nil map"]}
end: 20s
expect:
  incidents: [{object: shop/checkout}]
  pages: [{object: shop/checkout, at: 0s..10s}]
  proposals: []
