# The planned drain before is no incident.
start:
  - {node: "node-{1..2}", zone: a}
  - {node: node-3, zone: b}
  - {deployment: shop/checkout, replicas: 2, nodes: "node-1, node-3"}
  - {deployment: shop/search, nodes: node-3}
at 1m:
  - drain: node-1
at 3m:
  - not-ready: node-3
end: 10m
expect:
  incidents:
    - {kind: Node, object: node-3, cause: KubeletUnavailable, severity: critical}
  pages:
    - {object: node-3, at: 3m..3m10s}
  proposals: []
