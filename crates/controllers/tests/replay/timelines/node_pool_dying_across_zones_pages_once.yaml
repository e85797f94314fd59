# All six nodes of one pool die in three zones. The other pool works in each of them.
start:
  - {node: "a-{1..3}", zone: eu-west-1a, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "b-{1..3}", zone: eu-west-1b, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "c-{1..3}", zone: eu-west-1c, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "mem-a-{1..2}", zone: eu-west-1a, labels: {eks.amazonaws.com/nodegroup: highmem}}
  - {node: "mem-b-{1..2}", zone: eu-west-1b, labels: {eks.amazonaws.com/nodegroup: highmem}}
  - {node: "mem-c-{1..2}", zone: eu-west-1c, labels: {eks.amazonaws.com/nodegroup: highmem}}
  - {deployment: "team-{1..3}/search", replicas: 2}
  - patch: "Deployment/team-{1..3}/search"
    with: {spec: {template: {spec: {nodeSelector: {eks.amazonaws.com/nodegroup: highmem}}}}}
  - {deployment: shop/web, replicas: 3, nodes: "a-1, b-1, c-1"}
at 1m:
  - {not-ready: "mem-a-{1..2}, mem-b-1, mem-c-1"}
at 1m5s:
  - {not-ready: "mem-b-2, mem-c-2"}
end: 7m40s
expect:
  incidents:
    - {kind: NodePool, object: highmem, at: 1m..3m}
  pages:
    - {object: highmem, at: 1m..3m}
  proposals: []
