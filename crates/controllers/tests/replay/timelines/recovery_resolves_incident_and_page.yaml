start:
  - node: node-1
  - deployment: shop/checkout
at 1m:
  - {crash: shop/checkout, lines: ["panic: assignment to entry in nil map"]}
at 2m:
  - recover: shop/checkout
end: 8m
expect:
  incidents:
    - {object: shop/checkout, cause: ApplicationCrash, stage: Resolved, resolved: 4m..6m}
  pages:
    - {object: shop/checkout, at: 1m..1m10s, resolved: 7m..8m}
  proposals: []
