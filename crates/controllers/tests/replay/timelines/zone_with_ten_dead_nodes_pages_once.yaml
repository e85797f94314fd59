# The ten nodes of one zone stop responding within ten seconds, and take some only replicas along.
# Their pods are replaced five minutes later.
start:
  - {node: "a-{1..10}", zone: eu-west-1a, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "b-{1..10}", zone: eu-west-1b, labels: {eks.amazonaws.com/nodegroup: general}}
  - {node: "c-{1..10}", zone: eu-west-1c, labels: {eks.amazonaws.com/nodegroup: general}}
  - {deployment: "team-{1..10}/app", replicas: 3}
  - {deployment: "team-{1..6}/cache", nodes: "b-{1..10}"}
at 1m:
  - {not-ready: "b-{1..4}"}
at 1m5s:
  - {not-ready: "b-{5..8}"}
at 1m10s:
  - {not-ready: "b-{9..10}"}
end: 7m30s
expect:
  incidents:
    - {kind: Zone, object: eu-west-1b, at: 1m..3m}
  pages:
    - {object: eu-west-1b, at: 1m..3m}
  proposals: []
