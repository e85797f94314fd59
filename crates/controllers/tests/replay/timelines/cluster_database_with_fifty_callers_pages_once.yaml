# A database in the cluster crashes, and 50 callers in other namespaces follow. Twenty have no
# visible address, so only their logs name it.
start:
  - {node: "node-{1..3}"}
  - {deployment: data/postgres}
  - patch: Deployment/data/postgres
    with:
      spec:
        template:
          spec:
            containers:
              - name: app
                image: "postgres:16.4"
                ports: [{containerPort: 5432, protocol: TCP}]
                readinessProbe: {exec: {command: [pg_isready]}}
  - patch: Service/data/postgres
    with: {spec: {ports: [{port: 5432, targetPort: 5432, protocol: TCP}]}}
  - {patch: Service/data/postgres, with: {spec: {clusterIP: "10.96.14.2"}}}
  - {deployment: "team-{1..10}/api", replicas: 2}
  - deployment: "team-{1..10}/billing"
    replicas: 2
    env: {SPRING_DATASOURCE_URL: "jdbc:postgresql://postgres.data.svc.cluster.local:5432/app"}
  - {deployment: "team-{1..10}/reports", replicas: 2}
  - deployment: "team-{1..10}/store"
    replicas: 2
    env: {DATABASE_URL: "postgresql://postgres.data.svc.cluster.local/app?pool=5"}
  - deployment: "team-{1..5}/web"
    replicas: 2
    env: {DB_HOST: postgres.data.svc.cluster.local, DB_PORT: "5432"}
  - deployment: "team-{6..10}/ledger"
    replicas: 2
    env:
      ConnectionStrings__Default: "Host=postgres.data.svc.cluster.local;Port=5432;Database=app;Username=app"
  - log: "team-{1..10}/billing"
    every: 1s
    lines: ['{"method":"GET","path":"/items","status":200,"duration_ms":12}']
at 1m:
  - {crash: data/postgres, lines: ["PANIC:  could not locate a valid checkpoint record"]}
at 1m3s:
  - crash: "team-{1..10}/api"
    lines:
      - "failed to connect to `host=postgres.data.svc.cluster.local user=app database=app`: dial error (dial tcp 10.96.14.2:5432: connect: connection refused)"
at 1m5s:
  - log: "team-{1..10}/billing"
    every: 1s
    instead: true
    lines:
      - "org.postgresql.util.PSQLException: Connection to postgres.data.svc.cluster.local:5432 refused. Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections."
      - "\tat org.postgresql.core.v3.ConnectionFactoryImpl.openConnectionImpl(ConnectionFactoryImpl.java:346)"
      - "Caused by: java.net.ConnectException: Connection refused"
      - '{"method":"GET","path":"/items","status":500,"duration_ms":12}'
at 1m8s:
  - crash: "team-{1..10}/reports"
    lines:
      - 'psycopg2.OperationalError: connection to server at "postgres.data.svc.cluster.local" (10.96.14.2), port 5432 failed: Connection refused'
      - "\tIs the server running on that host and accepting TCP/IP connections?"
at 1m12s:
  - crash: "team-{1..5}/web"
    lines:
      - "Error: connect ECONNREFUSED 10.96.14.2:5432"
      - "    at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1607:16)"
at 1m20s:
  - crash: "team-{1..10}/store"
    lines:
      - "PG::ConnectionBad: could not connect to server: Connection refused"
      - '	Is the server running on host "postgres.data.svc.cluster.local" (10.96.14.2) and accepting'
      - "\tTCP/IP connections on port 5432?"
at 1m30s:
  - crash: "team-{6..10}/ledger"
    lines:
      - "Unhandled exception. Npgsql.NpgsqlException (0x80004005): Failed to connect to 10.96.14.2:5432"
      - " ---> System.Net.Sockets.SocketException (111): Connection refused"
end: 5m
expect:
  incidents:
    - {object: data/postgres, at: 1m..1m30s}
  pages:
    - {object: data/postgres, at: 1m..1m30s}
  proposals: []
