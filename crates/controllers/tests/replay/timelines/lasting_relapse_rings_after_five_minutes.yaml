# The alert is held after the recovery, and somebody has acknowledged it only in the pager.
invariants: [pager]
start:
  - node: node-1
  - deployment: shop/cart
at 5s:
  - {unready: shop/cart, for: 80s}
at 1m15s:
  - {in-pager: shop/cart, does: acknowledge}
at 4m:
  - unready: shop/cart
end: 10m30s
expect:
  incidents: [{object: shop/cart}]
  pages:
    - {acknowledged: 1m15s, resolved: 9m..10m10s}
    - {at: 9m..10m10s, acknowledged: never}
  proposals: []
