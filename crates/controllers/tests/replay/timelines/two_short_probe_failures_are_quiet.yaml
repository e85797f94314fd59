start:
  - node: node-1
  - deployment: shop/checkout
at 60s, 95s, 4m:
  - {unready: shop/checkout, for: 10s}
end: 7m
expect:
  incidents: []
  pages: []
  proposals: []
