# The proxies fail long before the unready clients of the database are reported.
start:
  - node: node-1
  - {deployment: data/postgres, image: "postgres:16"}
  - {deployment: "team-{1..3}/api", env: {DB_HOST: postgres.data.svc}}
  - {deployment: "team-{1..3}/proxy", env: {UPSTREAM: "http://api:8080"}}
  - {log: "team-{1..3}/proxy", every: 1s, lines: [GET /items 200 8.412 ms - 148]}
at 2m:
  - {crash: data/postgres, lines: ["PANIC:  could not locate a valid checkpoint record"]}
at 2m10s:
  - {unready: "team-{1..3}/api", message: "HTTP probe failed with statuscode: 503"}
  - log: "team-{1..3}/proxy"
    every: 1s
    instead: true
    lines: ["Error: connect ECONNREFUSED api:8080", GET /items 502 1.112 ms - 14]
end: 4m
expect:
  incidents: [{object: data/postgres}]
  pages: [{object: data/postgres}]
  proposals: []
