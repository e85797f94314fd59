# A spot node with an only replica dies without notice. Nobody deletes it, so it was not reclaimed.
start:
  - {node: "node-{1..3}"}
  - {node: spot-1, labels: {cloud.google.com/gke-spot: "true", cloud.google.com/gke-nodepool: spot}}
  - {deployment: shop/cart, nodes: spot-1}
at 1m:
  - {not-ready: spot-1}
end: 7m
expect:
  incidents:
    - {kind: Node, resolved: never, object: spot-1, at: 1m..5m40s}
  pages:
    - {object: spot-1, at: 1m..5m40s}
  proposals: []
