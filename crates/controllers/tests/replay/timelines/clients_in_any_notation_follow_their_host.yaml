# The first two clients establish the outage. The others have the host only in the cause of their
# exception, in a notation of their driver, or not at all.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger, gym/members", env: {DB_HOST: sql.example.com}}
  - deployment: zoo/tickets, rent/contracts
at 10s:
  - {crash: "shop/cart, bank/ledger", lines: ["dial tcp sql.example.com:1433: connect: connection refused"]}
at 25s:
  - {crash: zoo/tickets, lines: ["ERROR the database 'zoo' on the server 'tcp:sql.example.com,1433' has failed"]}
  - {crash: gym/members, lines: ["FATAL DRV_SERVER_NOT_AVAILABLE reason 17"]}
  - crash: rent/contracts
    lines:
      - "ERROR o.s.boot.SpringApplication - Application run failed"
      - "Caused by: java.net.ConnectException: Connection to sql.example.com:1433 refused"
end: 1m30s
expect:
  incidents: [{object: sql.example.com}]
  pages: [{object: sql.example.com}]
  proposals: []
