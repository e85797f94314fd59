start:
  - node: node-1
  - deployment: games/a, games/b, games/c, bank/ledger
at 10s:
  - {crash: games/a, lines: ["dial tcp a.example.com:443: i/o timeout"]}
  - {crash: games/b, lines: ["dial tcp b.example.com:443: i/o timeout"]}
  - {crash: games/c, lines: ["dial tcp c.example.com:443: i/o timeout"]}
at 30s:
  - {crash: bank/ledger, lines: ["dial tcp books.example.org:443: i/o timeout"]}
end: 1m30s
expect:
  incidents: [{object: games/no-answer}, {object: bank/ledger, resolved: never}]
  pages: [{object: games/Group of workloads}, {object: bank/ledger}]
  proposals: []
