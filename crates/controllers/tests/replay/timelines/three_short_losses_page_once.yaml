# The downtime adds up to 45 seconds in the second failure, 105 seconds after the first one began.
start:
  - node: node-1
  - deployment: shop/checkout
at 60s, 160s, 260s:
  - {unready: shop/checkout, for: 40s}
end: 7m30s
expect:
  incidents: [{object: shop/checkout, cause: ProbeFailed, at: 165s..168s, stage: Resolved}]
  pages: [{object: shop/checkout, at: 165s..168s}]
  proposals: []
