# The only node that fits is drained, and later deleted. The outage is the same.
start:
  - node: node-1
  - {node: big-1, labels: {pool: big}}
  - {deployment: lab/model, replicas: 2, nodes: big-1}
  - {patch: Deployment/lab/model, with: {spec: {template: {spec: {nodeSelector: {pool: big}}}}}}
at 30s:
  - drain: big-1
at 2m:
  - delete: Node/big-1
end: 3m
expect:
  incidents: [{object: big-1, stage: Resolved}, {object: lab/model, resolved: never}]
  pages: [{object: big-1, root: lab/model, resolved: never}]
  proposals: [{object: big-1}]
