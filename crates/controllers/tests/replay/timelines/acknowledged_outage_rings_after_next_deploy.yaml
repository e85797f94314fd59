# A deploy repairs the outage, so its alert ends with the incident. Then it fails again.
invariants: [pager]
start:
  - node: node-1
  - deployment: shop/cart
at 5s:
  - {crash: shop/cart, revision: 1, lines: ["panic: there is no plan"]}
at 20s:
  - {person: shop/cart, does: acknowledge}
at 30s:
  - {rollout: shop/cart, env: {PLAN: b}}
at 3m30s:
  - {crash: shop/cart, lines: ["panic: there is no plan"]}
end: 4m
expect:
  incidents: [{object: shop/cart}]
  pages:
    - {object: shop/cart, acknowledged: 20s..22s, resolved: 2m30s..3m30s}
    - {object: shop/cart, at: 3m30s..3m40s, acknowledged: never}
  proposals: [{object: shop/cart}]
