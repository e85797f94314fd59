# The pooler stays ready and only warns. Its clients never name the database.
start:
  - node: node-1
  - {deployment: data/mysql, image: "mysql:8.4"}
  - {deployment: data/pooler, env: {BACKEND: "mysql:8080"}}
  - {deployment: "team-{1..2}/api", env: {DB_HOST: pooler.data.svc}}
  - {log: "team-{1..2}/api", every: 1s, lines: [GET /items 200 8.412 ms - 148]}
at 2m:
  - {crash: data/mysql, lines: ["[ERROR] InnoDB: Assertion failure"]}
  - {log: data/pooler, every: 2s, lines: ["[WARNING] backend 0 is unreachable"]}
  - log: "team-{1..2}/api"
    every: 1s
    instead: true
    lines: ["ERROR 9001: Max connect timeout reached while reaching hostgroup 0", GET /items 500 9.112 ms - 14]
end: 4m
expect:
  incidents: [{object: data/mysql}]
  pages: [{object: data/mysql}]
  proposals: []
