# The only node that fits an only replica is drained, and no other is coming. The four minutes for a
# move do not apply.
start:
  - {node: "node-{1..3}"}
  - {node: highmem-1, labels: {eks.amazonaws.com/nodegroup: highmem}}
  - {deployment: shop/search, startup: 30s}
  - patch: Deployment/shop/search
    with: {spec: {template: {spec: {nodeSelector: {eks.amazonaws.com/nodegroup: highmem}}}}}
at 1m:
  - {drain: highmem-1}
end: 4m
expect:
  incidents:
    - {object: "shop/search, highmem-1", at: 1m..2m30s}
  pages:
    - {object: "shop/search, highmem-1", at: 1m..2m30s}
  proposals:
    - {object: highmem-1, actions: UncordonNode}
