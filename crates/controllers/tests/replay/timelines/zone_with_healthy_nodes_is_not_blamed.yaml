# Two of the ten nodes of a zone die, each with an only replica. The rest of the zone and of the
# pool works.
start:
  - {node: "a-{1..10}", zone: eu-west-1a, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "b-{1..10}", zone: eu-west-1b, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "c-{1..10}", zone: eu-west-1c, labels: {eks.amazonaws.com/nodegroup: general}}
  - {deployment: shop/cart, nodes: a-2}
  - {deployment: blog/web, nodes: a-7}
  - {deployment: "team-{1..5}/api", replicas: 2, nodes: "a-{3..6}"}
at 1m:
  - {not-ready: a-2}
at 1m10s:
  - {not-ready: a-7}
end: 4m
expect:
  incidents:
    - {kind: Node, object: a-2, at: 1m..3m20s}
    - {kind: Node, object: a-7, at: 1m10s..3m20s}
  pages: [{object: a-2, at: 1m..3m20s}, {object: a-7, at: 1m10s..3m30s}]
  proposals: []
