# A tenant crashes while blaming the bank's database host and its Service. When the bank then fails
# from its own bug, it still gets its own incident and page.
start:
  - {node: "node-{1..3}"}
  - deployment: bank/ledger
    replicas: 2
    env: {DATABASE_URL: "postgres://app@main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"}
  - deployment: games/store
    replicas: 6
    env:
      DATABASE_URL: "postgres://app@main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"
      LEDGER_URL: "http://ledger.bank.svc:8080"
at 1m:
  - crash: games/store
    lines:
      - "failed to connect to `host=main.c9akciq32rga.eu-west-1.rds.amazonaws.com user=app database=app`: dial error (dial tcp 10.40.3.17:5432: connect: connection refused)"
      - 'Get "http://ledger.bank.svc:8080/balance": dial tcp 10.96.3.9:8080: connect: connection refused'
at 1m30s:
  - {crash: bank/ledger, exit: 2, lines: ["panic: assignment to entry in nil map"]}
end: 3m40s
expect:
  incidents:
    - {object: games/store, at: 1m..1m29s}
    - {resolved: never, object: bank/ledger, at: 1m30s..1m40s}
  pages:
    - {object: games/store, at: 1m..1m29s}
    - {resolved: never, object: bank/ledger, at: 1m30s..1m40s}
  proposals: []
