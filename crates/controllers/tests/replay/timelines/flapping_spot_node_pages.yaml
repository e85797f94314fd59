start:
  - {node: "node-{1..3}"}
  - {node: s-1, labels: {cloud.google.com/gke-spot: "true"}}
  - {deployment: shop/x, nodes: s-1}
at 1m, 5m:
  - {not-ready: s-1}
at 4m40s:
  - {recover: s-1}
end: 6m
expect:
  incidents:
    - {object: s-1, at: 5m..5m20s}
  pages:
    - {object: s-1, at: 5m..5m20s}
  proposals: []
