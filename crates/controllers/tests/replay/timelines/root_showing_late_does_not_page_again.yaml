# A caller crashes while its database still looks Ready. A minute later the database crashes too,
# and the first incident merges into that one. The open alert then names the database.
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
  - deployment: shop/orders
    env: {SPRING_DATASOURCE_URL: "jdbc:postgresql://postgres.data.svc.cluster.local:5432/app"}
  - {deployment: "team-{1..3}/reports", env: {PGHOST: postgres.data.svc.cluster.local}}
at 1m:
  - crash: shop/orders
    lines:
      - "org.postgresql.util.PSQLException: Connection to postgres.data.svc.cluster.local:5432 refused. Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections."
      - "\tat org.postgresql.core.v3.ConnectionFactoryImpl.openConnectionImpl(ConnectionFactoryImpl.java:346)"
      - "Caused by: java.net.ConnectException: Connection refused"
at 2m:
  - {crash: data/postgres, lines: ["PANIC:  could not locate a valid checkpoint record"]}
at 2m10s:
  - crash: "team-{1..3}/reports"
    lines:
      - 'psycopg2.OperationalError: connection to server at "postgres.data.svc.cluster.local" (10.96.14.2), port 5432 failed: Connection refused'
      - "\tIs the server running on that host and accepting TCP/IP connections?"
end: 4m30s
expect:
  incidents:
    - {resolved: 2m..4m, object: shop/orders, at: 1m..1m30s}
    - {resolved: never, object: data/postgres, at: 1m..3m}
  pages:
    - {resolved: never, at: 1m..1m10s, root: data/postgres}
  proposals: []
