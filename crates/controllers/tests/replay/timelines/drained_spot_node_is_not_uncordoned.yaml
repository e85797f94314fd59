# A termination handler drains the node, and sets no taint.
start:
  - node: node-1
  - {node: spot-1, labels: {karpenter.sh/capacity-type: spot}}
  - {deployment: shop/render, replicas: 2}
  - patch: Deployment/shop/render
    with: {spec: {template: {spec: {nodeSelector: {karpenter.sh/capacity-type: spot}}}}}
at 10s:
  - drain: spot-1
end: 2m30s
expect:
  incidents: [{object: spot-1, cause: NodeCordoned}]
  pages: [{object: spot-1}]
  proposals: []
