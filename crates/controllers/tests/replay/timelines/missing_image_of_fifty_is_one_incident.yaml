# A push gives 50 workloads a tag that does not exist, over three minutes. Opsdeck restarts
# meanwhile. `zoo/tickets` lacks another image.
start:
  - {node: "node-{1..3}"}
  - deployment: "team-{1..5}/app-{1..10}, zoo/tickets"
  - {patch: "Deployment/team-{1..5}/app-{1..10}, Deployment/zoo/tickets", with: {spec: {strategy: {type: Recreate}}}}
at 10s:
  - {rollout: "team-{1..5}/app-1", image: "registry.example.com/base:2.0"}
  - {fail-pull: "team-{1..5}/app-1", revision: 2}
at 50s:
  - {rollout: "team-{1..5}/app-{2..4}", image: "registry.example.com/base:2.0"}
  - {fail-pull: "team-{1..5}/app-{2..4}", revision: 2}
at 1m20s:
  - restart: opsdeck
at 2m:
  - {rollout: "team-{1..5}/app-{5..7}", image: "registry.example.com/base:2.0"}
  - {fail-pull: "team-{1..5}/app-{5..7}", revision: 2}
at 2m30s:
  - {rollout: zoo/tickets, image: "registry.example.com/base:2.1"}
  - {fail-pull: zoo/tickets, revision: 2}
at 3m10s:
  - {rollout: "team-{1..5}/app-{8..10}", image: "registry.example.com/base:2.0"}
  - {fail-pull: "team-{1..5}/app-{8..10}", revision: 2}
end: 4m
expect:
  incidents:
    - {cause: SharedChange, severity: critical, resolved: never, text: "base:2.0"}
    - {object: zoo/tickets, cause: ImageNotFound, resolved: never}
  pages: [{at: 10s..20s}, {object: zoo/tickets, at: 2m30s..2m40s}]
  proposals: [{actions: RollbackDeployment, state: WaitingForApproval, count: 51}]
