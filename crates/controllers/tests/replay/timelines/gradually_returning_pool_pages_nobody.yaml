# For half a minute, the nodes that are still away are all in one zone.
start:
  - {node: "a-1", zone: a, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "b-1", zone: b, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "mem-a-{1..3}", zone: a, labels: {eks.amazonaws.com/nodegroup: highmem}}
  - {node: "mem-b-{1..3}", zone: b, labels: {eks.amazonaws.com/nodegroup: highmem}}
  - {deployment: "team-{1..3}/search", replicas: 2, startup: 20s}
  - patch: "Deployment/team-{1..3}/search"
    with: {spec: {template: {spec: {nodeSelector: {eks.amazonaws.com/nodegroup: highmem}}}}}
at 10s:
  - not-ready: mem-a-{1..3}, mem-b-{1..3}
  - {patch: Node/a-1, with: {metadata: {annotations: {replay/no-retries: "true"}}}}
at 7m:
  - recover: mem-a-{1..3}
at 7m30s:
  - recover: mem-b-{1..3}
at 9m:
  - {patch: Node/a-1, with: {metadata: {annotations: {replay/no-retries: null}}}}
end: 9m40s
expect:
  incidents: [{kind: NodePool, object: highmem, cause: NodeGroupUnavailable, stage: Recovering}]
  pages: [{object: highmem, at: 10s..1m}]
  proposals: []
