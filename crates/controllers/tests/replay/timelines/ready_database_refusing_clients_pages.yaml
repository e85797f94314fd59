start:
  - {node: "node-{1..3}"}
  - {deployment: data/postgres, image: "postgres:16.4"}
  - {deployment: "team-{1..6}/api", env: {DATABASE_URL: "postgres://postgres.data.svc:8080/app"}}
at 1m:
  - crash: "team-{1..6}/api"
    lines: ["dial tcp postgres.data.svc:8080: connect: connection refused"]
end: 3m
expect:
  incidents:
    - {object: data/postgres, cause: DependencyUnavailable}
  pages:
    - {object: data/postgres, at: 1m..2m}
  proposals: []
