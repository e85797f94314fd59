start:
  - {node: "node-{1..3}"}
  - {deployment: games/x}
at 1m:
  - {deployment: bank/api, startup: 3m}
at 1m10s:
  - {crash: games/x, lines: ['Get "http://api.bank.svc:8080/": dial tcp: connect: connection refused']}
end: 3m
expect:
  incidents:
    - {object: games/x}
  pages:
    - {object: games/x}
  proposals: []
