# All spot nodes are reclaimed, and no new one comes. The selectors are still right.
start:
  - {node: "node-{1..2}"}
  - {node: "spot-{1..2}", labels: {karpenter.sh/capacity-type: spot}}
  - {deployment: "team-{1..3}/web", replicas: 2, nodes: "spot-{1..2}"}
  - patch: "Deployment/team-{1..3}/web"
    with: {spec: {template: {spec: {nodeSelector: {karpenter.sh/capacity-type: spot}}}}}
at 1m:
  - {drain: "spot-{1..2}"}
at 1m10s:
  - {delete: "Node/spot-{1..2}"}
end: 13m
expect:
  incidents:
    - {object: spot, cause: NodeProvisioningFailed, resolved: never}
  pages:
    - {object: spot, at: 1m..5m30s}
  proposals: []
