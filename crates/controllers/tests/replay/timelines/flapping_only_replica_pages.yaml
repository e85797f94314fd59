# The pod recovers whenever it gets no requests, so no single loss is long enough for an incident.
start:
  - node: node-1
  - deployment: shop/checkout
at 60s, 95s, 130s, 165s, 200s, 235s:
  - {unready: shop/checkout, for: 10s}
end: 5m
expect:
  incidents: [{object: shop/checkout}]
  pages: [{object: shop/checkout, at: 170s..215s}]
  proposals: []
