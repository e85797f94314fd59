start:
  - node: node-1
  - deployment: shop/checkout
at 1m:
  - {crash: shop/checkout, revision: 1, lines: ["panic: assignment to entry in nil map"]}
at 2m:
  - {rollout: shop/checkout, image: registry.example.com/checkout:2.0}
end: 5m
expect:
  incidents:
    - {object: shop/checkout, text: new revision 2}
  pages:
    - {at: 1m..1m10s, resolved: 4m..5m}
  proposals: []
