# The drain pages. The nodes are deleted in turn, and the outage continues as that of their pool.
start:
  - node: node-1
  - {node: "batch-{1..2}", labels: {cloud.google.com/gke-nodepool: batch}}
  - {deployment: "team-{1..3}/render", replicas: 2}
  - patch: "Deployment/team-{1..3}/render"
    with: {spec: {template: {spec: {nodeSelector: {cloud.google.com/gke-nodepool: batch}}}}}
at 1m:
  - drain: batch-{1..2}
at 1m45s:
  - delete: Node/batch-1
at 2m:
  - delete: Node/batch-2
end: 5m
expect:
  incidents:
    - {kind: Node, stage: Resolved, count: 2}
    - {kind: NodePool, stage: Broken}
  pages: [{object: batch-1, root: batch, resolved: never}]
  proposals: [{actions: UncordonNode, state: Withdrawn, count: 2}]
