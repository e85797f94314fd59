start:
  - {node: "a-{1..10}", zone: a}
  - {node: "b-{1..10}", zone: b}
  - {node: "c-{1..10}", zone: c}
  - {deployment: "team-{1..30}/app-{1..10}", replicas: 2}
at 10s:
  - {rollout: "team-{1..5}/app-1", image: registry.example.com/app-1:2.0}
at 40s:
  - {crash: team-17/app-4, lines: ["panic: assignment to entry in nil map"]}
end: 1m
expect:
  incidents:
    - {object: team-17/app-4, cause: ApplicationCrash}
  pages:
    - {object: team-17/app-4, at: 40s..50s}
  proposals: []
