start:
  - {node: "node-{1..3}"}
  - {deployment: "a/x, b/x, c/x", env: {DB_HOST: db.example.com}}
at 1m:
  - {crash: "a/x, b/x", lines: ['dial tcp db.example.com:5432: connect: connection refused']}
at 3m:
  - {crash: c/x, lines: ['dial tcp 10.77.1.1:6379: connect: connection refused']}
end: 5m
expect:
  incidents:
    - {object: db.example.com}
    - {object: c/x}
  pages: [{object: db.example.com}, {object: c/x}]
  proposals: []
