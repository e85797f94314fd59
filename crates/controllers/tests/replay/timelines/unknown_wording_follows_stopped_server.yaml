# Two clients fail with the database. One has unknown words for that, and the other one a bug.
start:
  - node: node-1
  - {deployment: data/postgres, image: "postgres:16"}
  - {deployment: "team-{1..2}/api", env: {DSN: "host=postgres.data dbname=app"}}
at 1m:
  - {crash: data/postgres, lines: ["PANIC:  could not locate a valid checkpoint record"]}
  - {log: team-1/api, every: 2s, lines: ["ERROR the ledger has no session to offer"]}
  - {log: team-2/api, every: 2s, lines: ["ERROR java.lang.NullPointerException: rate is null"]}
at 1m20s:
  - {unready: "team-{1..2}/api", message: "HTTP probe failed with statuscode: 503"}
end: 5m
expect:
  incidents: [{object: data/postgres}, {object: team-2/api}]
  pages: [{object: data/postgres}, {object: team-2/api}]
  proposals: []
