start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
at 5s:
  - {crash: shop/cart, lines: ["FATAL dial tcp 10.0.0.5:5432: connect: connection refused"]}
at 30s:
  - {person: shop/cart, does: acknowledge}
at 1m:
  - {crash: shop/cart, lines: ["FATAL dial tcp 10.0.9.9:6379: i/o timeout"]}
end: 2m30s
expect:
  incidents: [{object: shop/cart, stage: Resolved}, {object: shop/cart, resolved: never}]
  pages:
    - {object: shop/cart, acknowledged: 30s}
    - {object: shop/cart, at: 1m30s..2m30s, text: "10.0.9.9:6379", acknowledged: never}
  proposals: []
