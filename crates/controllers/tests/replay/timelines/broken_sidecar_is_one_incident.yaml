# After the upgrade of an injector, three teams release and three restart. No release is at fault.
start:
  - {node: "node-{1..3}"}
  - {deployment: mesh/sidecar-injector, image: "registry.example.com/injector:1.20"}
  - {deployment: "team-{1..6}/web"}
  - {inject: "team-{1..6}/web", image: "registry.example.com/proxy:1.20"}
at 1m:
  - {rollout: mesh/sidecar-injector, image: "registry.example.com/injector:1.21"}
  - {inject: "team-{1..6}/web", image: "registry.example.com/proxy:1.21", crashes: true}
at 2m:
  - {rollout: "team-{1..3}/web", image: "registry.example.com/web:2.0"}
  - patch: "Deployment/team-{4..6}/web"
    with:
      spec:
        strategy: {type: Recreate}
        template:
          metadata: {annotations: {kubectl.kubernetes.io/restartedAt: "2026-09-23T12:02:00Z"}}
end: 5m
expect:
  incidents:
    - {kind: Change, cause: SharedChange, text: mesh/sidecar-injector}
  pages:
    - {at: 2m..4m}
  proposals: []
