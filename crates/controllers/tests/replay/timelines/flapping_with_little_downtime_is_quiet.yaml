# The first three failures span more than three minutes, but add up to only 36 seconds. The last one
# comes after a longer pause.
start:
  - node: node-1
  - deployment: shop/checkout
at 30s, 130s, 230s:
  - {unready: shop/checkout, for: 12s}
at 370s:
  - {unready: shop/checkout, for: 40s}
end: 7m
expect:
  incidents: []
  pages: []
  proposals: []
