# While a database is down for twelve callers, another of its users crashes from a bug of its own.
start:
  - {node: "node-{1..3}"}
  - deployment: "team-{1..6}/api, team-1/checkout"
    env: {DATABASE_URL: "postgres://app@main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"}
  - deployment: "team-{1..6}/billing"
    env:
      SPRING_DATASOURCE_URL: "jdbc:postgresql://main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"
at 1m:
  - crash: "team-{1..6}/api"
    lines:
      - "failed to connect to `host=main.c9akciq32rga.eu-west-1.rds.amazonaws.com user=app database=app`: dial error (dial tcp 10.40.3.17:5432: connect: connection refused)"
  - crash: "team-{1..6}/billing"
    lines:
      - "org.postgresql.util.PSQLException: Connection to main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432 refused. Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections."
      - "\tat org.postgresql.core.v3.ConnectionFactoryImpl.openConnectionImpl(ConnectionFactoryImpl.java:346)"
      - "Caused by: java.net.ConnectException: Connection refused"
at 1m30s:
  - crash: team-1/checkout
    exit: 2
    lines:
      - "panic: assignment to entry in nil map"
      - "goroutine 1 [running]:"
      - "main.loadCoupons(...)"
end: 3m30s
expect:
  incidents:
    - {kind: Host, object: main.c9akciq32rga.eu-west-1.rds.amazonaws.com, at: 1m..2m30s}
    - {object: team-1/checkout, at: 1m30s..1m40s}
  pages:
    - {object: main.c9akciq32rga.eu-west-1.rds.amazonaws.com, at: 1m..2m30s}
    - {object: team-1/checkout, at: 1m30s..1m40s}
  proposals: []
