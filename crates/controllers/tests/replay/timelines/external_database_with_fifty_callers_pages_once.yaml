# A managed database refuses 50 callers in ten namespaces and six languages. The Java ones stay
# Ready, and Node and .NET log only the IP address.
start:
  - {node: "node-{1..3}"}
  - deployment: "team-{1..10}/api"
    replicas: 2
    env: {DATABASE_URL: "postgres://app@main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"}
  - deployment: "team-{1..10}/billing"
    replicas: 2
    env:
      SPRING_DATASOURCE_URL: "jdbc:postgresql://main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"
  - deployment: "team-{1..10}/reports"
    replicas: 2
    env: {PGHOST: main.c9akciq32rga.eu-west-1.rds.amazonaws.com}
  - deployment: "team-{1..10}/store"
    replicas: 2
    env: {DATABASE_URL: "postgresql://main.c9akciq32rga.eu-west-1.rds.amazonaws.com/app?pool=5"}
  - deployment: "team-{1..5}/web"
    replicas: 2
    env: {DB_HOST: main.c9akciq32rga.eu-west-1.rds.amazonaws.com, DB_PORT: "5432"}
  - deployment: "team-{6..10}/ledger"
    replicas: 2
    env:
      ConnectionStrings__Default: "Host=main.c9akciq32rga.eu-west-1.rds.amazonaws.com;Port=5432;Database=app;Username=app"
  - log: "team-{1..10}/billing"
    every: 1s
    lines: ['{"method":"GET","path":"/items","status":200,"duration_ms":12}']
at 1m3s:
  - crash: "team-{1..10}/api"
    lines:
      - "failed to connect to `host=main.c9akciq32rga.eu-west-1.rds.amazonaws.com user=app database=app`: dial error (dial tcp 10.40.3.17:5432: connect: connection refused)"
at 1m5s:
  - log: "team-{1..10}/billing"
    every: 1s
    instead: true
    lines:
      - "org.postgresql.util.PSQLException: Connection to main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432 refused. Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections."
      - "\tat org.postgresql.core.v3.ConnectionFactoryImpl.openConnectionImpl(ConnectionFactoryImpl.java:346)"
      - "Caused by: java.net.ConnectException: Connection refused"
      - '{"method":"GET","path":"/items","status":500,"duration_ms":12}'
at 1m8s:
  - crash: "team-{1..10}/reports"
    lines:
      - 'psycopg2.OperationalError: connection to server at "main.c9akciq32rga.eu-west-1.rds.amazonaws.com" (10.40.3.17), port 5432 failed: Connection refused'
      - "\tIs the server running on that host and accepting TCP/IP connections?"
at 1m12s:
  - crash: "team-{1..5}/web"
    lines:
      - "Error: connect ECONNREFUSED 10.40.3.17:5432"
      - "    at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1607:16)"
at 1m20s:
  - crash: "team-{1..10}/store"
    lines:
      - "PG::ConnectionBad: could not connect to server: Connection refused"
      - '	Is the server running on host "main.c9akciq32rga.eu-west-1.rds.amazonaws.com" (10.40.3.17) and accepting'
      - "\tTCP/IP connections on port 5432?"
at 1m30s:
  - crash: "team-{6..10}/ledger"
    lines:
      - "Unhandled exception. Npgsql.NpgsqlException (0x80004005): Failed to connect to 10.40.3.17:5432"
      - " ---> System.Net.Sockets.SocketException (111): Connection refused"
end: 5m
expect:
  incidents:
    - {kind: Host, object: main.c9akciq32rga.eu-west-1.rds.amazonaws.com, at: 1m..3m}
  pages:
    - {object: main.c9akciq32rga.eu-west-1.rds.amazonaws.com, at: 1m..3m}
  proposals: []
