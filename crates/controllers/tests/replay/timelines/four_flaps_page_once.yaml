# The last pause is longer than five minutes, but each relapse has lengthened the wait.
start:
  - node: node-1
  - deployment: shop/checkout
at 1m, 6m, 11m, 20m:
  - {unready: shop/checkout, for: 2m}
end: 43m
expect:
  incidents:
    - {object: shop/checkout, stage: Resolved}
  pages:
    - {object: shop/checkout, at: 1m..3m, resolved: 42m..43m}
  proposals: []
