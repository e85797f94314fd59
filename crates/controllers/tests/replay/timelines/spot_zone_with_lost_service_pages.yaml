start:
  - {node: "node-{1..3}"}
  - {node: "s-{1..6}", zone: za, labels: {cloud.google.com/gke-spot: "true"}}
  - {deployment: "shop/x-{1..5}", replicas: 3, nodes: "s-{1..6}"}
at 1m:
  - {not-ready: "s-{1..6}"}
end: 2m
expect:
  incidents:
    - {object: za, at: 1m..1m30s}
  pages:
    - {object: za, at: 1m..1m30s}
  proposals: []
