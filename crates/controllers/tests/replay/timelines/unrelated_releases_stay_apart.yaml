# Three teams release at the same time, and each has a bug of its own.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..4}/web", replicas: 2}
  - patch: "Deployment/team-{1..4}/web"
    with: {spec: {template: {metadata: {labels: {helm.sh/chart: service-1.4.0}}}}}
at 1m:
  - {rollout: "team-{1..3}/web", image: "registry.example.com/web:2.0"}
  - {crash: team-1/web, revision: 2, lines: ["panic: assignment to entry in nil map"]}
  - {crash: team-2/web, revision: 2, lines: ["TypeError: cart.total is not a function"]}
  - {crash: team-3/web, revision: 2, lines: ["FATAL the tax table has no default rate"]}
end: 3m
expect:
  incidents:
    - {object: "team-{1..3}/web", count: 3}
  pages: []
  proposals:
    - {object: "team-{1..3}/web", count: 3, state: WaitingForApproval}
