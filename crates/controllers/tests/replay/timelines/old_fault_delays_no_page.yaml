start:
  - {node: "node-{1..3}"}
  - {deployment: "games/x, bank/x, ok/y-{1..4}", env: {DB_HOST: db.example.com}}
at 1m:
  - {crash: games/x, lines: ['dial tcp db.example.com:5432: connect: connection refused']}
at 8m:
  - {crash: bank/x, lines: ['dial tcp db.example.com:5432: connect: connection refused']}
end: 9m20s
expect:
  incidents:
    - {object: games/x}
    - {object: bank/x, at: 8m..8m10s}
  pages:
    - {object: games/x}
    - {object: bank/x, at: 8m..8m10s}
  proposals: []
