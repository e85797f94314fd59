# No failure is long enough by itself. The pauses last from 5 to 130 seconds.
start:
  - node: node-1
  - deployment: shop/checkout
at 30s, 245s, 520s:
  - {unready: shop/checkout, for: 15s}
at 100s, 265s, 630s:
  - {unready: shop/checkout, for: 20s}
at 190s, 415s, 470s:
  - {unready: shop/checkout, for: 35s}
end: 13m20s
expect:
  incidents: [{object: shop/checkout, cause: ProbeFailed, at: 200s..203s, stage: Resolved}]
  pages: [{object: shop/checkout, at: 200s..203s}]
  proposals: []
