# The relapse continues the acknowledged alert of the first outage, until its own acknowledgement is
# taken back.
invariants: [pager]
start:
  - node: node-1
  - deployment: shop/cart
at 5s:
  - {unready: shop/cart, for: 80s}
at 1m20s:
  - {person: shop/cart, does: acknowledge}
at 4m:
  - unready: shop/cart
at 5m30s:
  - {person: shop/cart, does: acknowledge}
at 5m40s:
  - {person: shop/cart, does: unacknowledge}
end: 5m50s
expect:
  incidents: [{object: shop/cart}]
  pages:
    - {acknowledged: 1m20s..1m22s, resolved: 5m40s..5m42s}
    - {at: 5m40s..5m42s, acknowledged: never}
  proposals: []
