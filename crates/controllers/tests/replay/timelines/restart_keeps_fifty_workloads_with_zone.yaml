# The stored incident lists only 20 of the workloads that wait for the scheduler.
start:
  - {node: "a-{1..2}", zone: a, labels: {pool: general}}
  - {node: "b-{1..2}", zone: b, labels: {pool: general}}
  - {deployment: "team-{1..10}/app-{1..5}", startup: 20s, nodes: "b-{1..2}"}
  - patch: "Deployment/team-{1..10}/app-{1..4}"
    with: {spec: {template: {spec: {nodeSelector: {pool: general}}}}}
  - {patch: "Node/a-{1..2}", with: {metadata: {annotations: {replay/refusal: Insufficient cpu}}}}
at 10s:
  - not-ready: b-{1..2}
  - {patch: Node/a-1, with: {metadata: {annotations: {replay/no-retries: "true"}}}}
at 7m:
  - recover: b-{1..2}
at 7m50s:
  - restart: opsdeck
at 9m:
  - {patch: Node/a-1, with: {metadata: {annotations: {replay/no-retries: null}}}}
end: 9m40s
expect:
  incidents: [{kind: Zone, stage: Recovering}]
  pages: [{object: b, at: 10s..1m}]
  proposals: []
