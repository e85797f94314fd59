# Nothing links the crash of another team's store to the outage, so its message does not wait.
start:
  - node: node-1
  - {deployment: data/postgres, image: "postgres:16"}
  - {deployment: "team-1/api", env: {DB_HOST: postgres.data.svc}}
  - {deployment: "team-1/proxy", env: {UPSTREAM: "http://api:8080"}}
  - {log: "team-1/proxy", every: 1s, lines: [GET /items 200 8.412 ms - 148]}
  - {deployment: games/chess, image: "redis:7"}
at 2m:
  - {crash: games/chess, lines: ["panic: assignment to entry in nil map"]}
at 2m10s:
  - {unready: "team-1/api", message: "HTTP probe failed with statuscode: 503"}
  - log: "team-1/proxy"
    every: 1s
    instead: true
    lines: ["Error: connect ECONNREFUSED api:8080", GET /items 502 1.112 ms - 14]
end: 4m
expect:
  incidents: [{object: games/chess}, {object: team-1/proxy, at: 2m10s..2m50s, stage: Resolved}, {object: team-1/api}]
  pages: [{object: games/chess, root: ""}, {object: team-1/proxy, root: team-1/api}]
  proposals: []
