# An admin resolves the incident of a host while two teams fail. Later, a third team fails.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger, zoo/tickets", env: {DB_HOST: db.example.com}}
at 10s:
  - {crash: "shop/cart, bank/ledger", lines: ["dial tcp db.example.com:5432: connect: connection refused"]}
at 50s:
  - {patch: Issue/opsdeck/db.example.com, with: {status: {state: Resolved}}}
at 1m10s:
  - restart: opsdeck
at 2m:
  - {crash: zoo/tickets, lines: ["dial tcp db.example.com:5432: connect: connection refused"]}
end: 2m30s
expect:
  incidents: [{object: db.example.com, resolved: never}]
  pages:
    - {object: db.example.com, at: 10s..50s, resolved: 50s..55s}
    - {object: db.example.com, at: 2m..2m20s, resolved: never}
  proposals: []
