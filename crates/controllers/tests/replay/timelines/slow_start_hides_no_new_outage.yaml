# Two clients serve again after an outage, and then lose a host. The third is still starting, and
# chooses its start time and its log.
start:
  - node: node-1
  - {deployment: data/postgres, image: "postgres:16.4"}
  - {deployment: "shop/api, bank/api", env: {DATABASE_URL: "postgres://postgres.data.svc:8080/app", CACHE: cache.example.net}}
  - {deployment: games/api, startup: 280s, env: {DATABASE_URL: "postgres://postgres.data.svc:8080/app", CACHE: cache.example.net}}
  - {metric: "shop/api, bank/api", success_ratio: 1}
at 10s:
  - {crash: data/postgres, lines: ["PANIC:  could not locate a valid checkpoint record"]}
at 15s:
  - {crash: "shop/api, bank/api, games/api", lines: ["dial tcp postgres.data.svc:8080: connect: connection refused"]}
at 50s:
  - recover: data/postgres, shop/api, bank/api, games/api
at 3m:
  - {log: "shop/api, bank/api, games/api", every: 2s, lines: ["ERROR dial tcp cache.example.net:6379: i/o timeout"]}
  - {metric: "shop/api, bank/api", success_ratio: 0}
end: 5m30s
expect:
  incidents: [{object: data/postgres}, {object: cache.example.net, at: 3m..5m}]
  pages: [{object: data/postgres}, {object: cache.example.net}]
  proposals: []
