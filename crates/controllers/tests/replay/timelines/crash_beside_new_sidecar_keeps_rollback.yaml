# The new sidecar works, and the release of one team crashes beside it.
start:
  - {node: "node-{1..3}"}
  - {deployment: mesh/sidecar-injector, image: "registry.example.com/injector:1.20"}
  - {deployment: "team-{1..6}/web"}
  - {inject: "team-{1..6}/web", image: "registry.example.com/proxy:1.20"}
at 1m:
  - {rollout: mesh/sidecar-injector, image: "registry.example.com/injector:1.21"}
  - {inject: "team-{1..6}/web", image: "registry.example.com/proxy:1.21"}
at 2m:
  - {rollout: "team-{1..3}/web", image: "registry.example.com/web:2.0"}
  - {crash: team-1/web, revision: 2, lines: ["panic: assignment to entry in nil map"]}
end: 4m
expect:
  incidents:
    - {object: team-1/web}
  pages: []
  proposals:
    - {object: team-1/web, state: WaitingForApproval}
