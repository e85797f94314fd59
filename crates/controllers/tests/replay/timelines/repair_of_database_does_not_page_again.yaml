# The clients sit out their back-off with old errors, while the database is ready again.
start:
  - {node: "node-{1..3}"}
  - {deployment: data/postgres, image: "postgres:16.4"}
  - {deployment: "team-{1..6}/api", env: {DATABASE_URL: "postgres://postgres.data.svc:8080/app"}}
at 1m:
  - {crash: data/postgres, lines: ["PANIC:  could not locate a valid checkpoint record"]}
at 1m5s:
  - crash: "team-{1..6}/api"
    lines: ["dial tcp postgres.data.svc:8080: connect: connection refused"]
at 3m:
  - {recover: data/postgres}
at 4m30s:
  - {recover: "team-{1..6}/api"}
end: 9m
expect:
  incidents:
    - {object: data/postgres, at: 1m..1m30s}
  pages:
    - {object: data/postgres, at: 1m..1m30s}
  proposals: []
