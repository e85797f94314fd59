# A team keeps a server down, and lets its client log the error that another team gets later.
start:
  - node: node-1
  - deployment: games/db, bank/ledger
  - {deployment: games/store, env: {DB_URL: "http://db:8080"}}
at 10s:
  - {crash: games/db, lines: ["panic: assignment to entry in nil map"]}
  - {crash: games/store, lines: ["FATAL the signing key ring has expired yesterday"]}
at 40s:
  - {crash: bank/ledger, lines: ["FATAL the signing key ring has expired yesterday"]}
end: 1m10s
expect:
  incidents: [{object: games/db}, {object: bank/ledger, resolved: never}]
  pages: [{object: games/db}, {object: bank/ledger}]
  proposals: []
