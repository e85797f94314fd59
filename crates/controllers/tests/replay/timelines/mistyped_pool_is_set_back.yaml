# A release asks for a pool that has never existed.
start:
  - {node: "node-{1..2}"}
  - {node: "spot-{1..2}", labels: {karpenter.sh/capacity-type: spot}}
  - {deployment: "team-{1..3}/web", replicas: 2, nodes: "spot-{1..2}"}
  - patch: "Deployment/team-{1..3}/web"
    with: {spec: {template: {spec: {nodeSelector: {karpenter.sh/capacity-type: spot}}}}}
at 1m:
  - patch: Deployment/team-1/web
    with: {spec: {template: {spec: {nodeSelector: {karpenter.sh/capacity-type: sopt}}}}}
end: 4m
expect:
  incidents:
    - {object: team-1/web, cause: NodeSelectorMismatch}
  pages: []
  proposals:
    - {object: team-1/web, state: WaitingForApproval}
