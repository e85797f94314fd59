# The new pods of a chart version crash, while the old ones serve.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..4}/web", replicas: 2}
  - patch: "Deployment/team-{1..4}/web"
    with: {spec: {template: {metadata: {labels: {helm.sh/chart: service-1.4.0}}}}}
at 1m:
  - patch: "Deployment/team-{1..4}/web"
    with: {spec: {template: {metadata: {labels: {helm.sh/chart: service-1.5.0}}}}}
  - {rollout: "team-{1..4}/web", env: {SHUTDOWN_DELAY: 5x}}
  - {crash: "team-{1..4}/web", revision: 2, lines: ["FATAL invalid SHUTDOWN_DELAY: 5x"]}
end: 3m
expect:
  incidents:
    - {kind: Change, cause: SharedChange, text: service-1.5.0}
  pages: []
  proposals:
    - {object: "team-{1..4}/web", count: 4, state: WaitingForApproval}
