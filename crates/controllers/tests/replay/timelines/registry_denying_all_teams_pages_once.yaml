# The nodes lose their right to read the registry, from which these workloads have pulled before.
start:
  - node: node-1
  - deployment: team-{1..3}/app
  - {patch: "Deployment/team-{1..3}/app", with: {spec: {strategy: {type: Recreate}}}}
at 20s:
  - {rollout: "team-{1..3}/app", image: "registry.example.com/app:2.0"}
  - {fail-pull: "team-{1..3}/app", revision: 2, message: "failed to authorize: failed to fetch oauth token: 403 Forbidden"}
end: 1m10s
expect:
  incidents: [{object: registry.example.com}]
  pages: [{object: registry.example.com}]
  proposals: []
