# For a minute, the drained node is gone and its successor has not joined.
start:
  - {node: "node-{1..2}", labels: {pool: web}}
  - {deployment: shop/web, replicas: 2}
  - {patch: Deployment/shop/web, with: {spec: {template: {spec: {nodeSelector: {pool: web}}}}}}
at 1m:
  - {patch: Node/node-2, with: {metadata: {labels: {pool: other}}}}
  - drain: node-1
at 3m:
  - delete: Node/node-1
at 4m:
  - {node: node-3, labels: {pool: web}}
end: 5m
expect:
  incidents: []
  pages: []
  proposals: []
