start:
  - node: node-1
  - deployment: shop/checkout
at 1m, 8m:
  - {crash: shop/checkout, for: 20s, lines: ["panic: assignment to entry in nil map"]}
end: 9m
expect:
  incidents:
    - {object: shop/checkout, resolved: never}
  pages:
    - {at: 1m..1m10s, resolved: 6m20s..7m}
    - {at: 8m..8m10s, resolved: never}
  proposals: []
