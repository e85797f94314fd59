# Each team releases its own image, on a base without root certificates. The host that their errors
# name is healthy, and each team keeps its rollback. Only the later releases stop their old pods.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..6}/api", replicas: 2, env: {LOGIN_URL: "https://login.example.net"}}
  - {patch: "Deployment/team-{4..6}/api", with: {spec: {strategy: {type: Recreate}}}}
at 1m:
  - {rollout: team-1/api, image: "registry.example.com/team-1/api:2.1"}
  - {rollout: team-2/api, image: "registry.example.com/team-2/api:2.2"}
  - {rollout: team-3/api, image: "registry.example.com/team-3/api:2.3"}
  - crash: "team-{1..3}/api"
    revision: 2
    lines: ['Get "https://login.example.net/keys": tls: failed to verify certificate: x509: certificate signed by unknown authority']
at 2m:
  - {rollout: team-4/api, image: "registry.example.com/team-4/api:2.4"}
  - {rollout: team-5/api, image: "registry.example.com/team-5/api:2.5"}
  - {rollout: team-6/api, image: "registry.example.com/team-6/api:2.6"}
  - crash: "team-{4..6}/api"
    revision: 2
    lines: ['Get "https://login.example.net/keys": tls: failed to verify certificate: x509: certificate signed by unknown authority']
end: 4m
expect:
  incidents:
    - {kind: Change, cause: SharedChange, at: 1m..2m, text: "6 workloads in 6 namespaces"}
  pages:
    - {at: 2m..3m}
  proposals:
    - {object: "team-{1..6}/api", count: 6, state: WaitingForApproval}
