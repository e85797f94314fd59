# Callers lose a database over four minutes as their pools run dry. After its return they sit out
# their back-off, with old errors in their logs.
start:
  - {node: "node-{1..3}"}
  - deployment: "team-{1..3}/api"
    env: {DATABASE_URL: "postgres://app@main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"}
  - deployment: erp/billing
    env:
      SPRING_DATASOURCE_URL: "jdbc:postgresql://main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"
  - deployment: bank/ledger
    env:
      ConnectionStrings__Default: "Host=main.c9akciq32rga.eu-west-1.rds.amazonaws.com;Port=5432;Database=app;Username=app"
  - log: erp/billing
    every: 1s
    lines: ['{"method":"GET","path":"/items","status":200,"duration_ms":12}']
at 30s:
  - crash: "team-{1..3}/api"
    lines:
      - "failed to connect to `host=main.c9akciq32rga.eu-west-1.rds.amazonaws.com user=app database=app`: dial error (dial tcp 10.40.3.17:5432: connect: connection refused)"
at 2m30s:
  - log: erp/billing
    every: 1s
    instead: true
    lines:
      - "org.postgresql.util.PSQLException: Connection to main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432 refused. Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections."
      - "\tat org.postgresql.core.v3.ConnectionFactoryImpl.openConnectionImpl(ConnectionFactoryImpl.java:346)"
      - "Caused by: java.net.ConnectException: Connection refused"
      - '{"method":"GET","path":"/items","status":500,"duration_ms":12}'
at 4m30s:
  - crash: bank/ledger
    lines:
      - "Unhandled exception. Npgsql.NpgsqlException (0x80004005): Failed to connect to 10.40.3.17:5432"
      - " ---> System.Net.Sockets.SocketException (111): Connection refused"
at 5m20s:
  - {recover: "team-{1..3}/api, erp/billing, bank/ledger"}
end: 16m
expect:
  incidents:
    - kind: Host
      resolved: 5m20s..16m
      object: main.c9akciq32rga.eu-west-1.rds.amazonaws.com
      at: 30s..2m
  pages:
    - {object: main.c9akciq32rga.eu-west-1.rds.amazonaws.com, at: 30s..2m}
  proposals: []
