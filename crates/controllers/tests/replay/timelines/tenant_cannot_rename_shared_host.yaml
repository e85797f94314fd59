# The third client joins the incident of the address, which keeps its name.
start:
  - {node: "node-{1..3}"}
  - {deployment: "bank/ledger, shop/x, aaa/x"}
at 1m:
  - {crash: "bank/ledger, shop/x", lines: ["dial tcp 10.40.3.17:5432: connect: connection refused"]}
at 2m:
  - {crash: aaa/x, lines: ['connection to server at "one.example.com" (10.40.3.17), port 5432 failed: Connection refused']}
at 3m:
  - {crash: aaa/x, lines: ['connection to server at "two.example.com" (10.40.3.17), port 5432 failed: Connection refused']}
end: 6m
expect:
  incidents:
    - {object: 10.40.3.17, resolved: never}
  pages:
    - {object: 10.40.3.17, resolved: never}
  proposals: []
