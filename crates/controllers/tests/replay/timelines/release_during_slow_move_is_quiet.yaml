# A drain replaces one of three pods that start in 85 seconds. A good release begins meanwhile.
start:
  - {node: "node-{1..4}"}
  - {deployment: shop/search, replicas: 3, startup: 1m25s, nodes: "node-{1..4}"}
at 30s:
  - {drain: node-1}
at 1m35s:
  - {rollout: shop/search, image: "registry.example.com/search:2.0"}
end: 4m
expect:
  incidents: []
  pages: []
  proposals: []
