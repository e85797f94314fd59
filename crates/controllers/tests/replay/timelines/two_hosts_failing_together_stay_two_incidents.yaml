# A database and a cache at another provider fail in the same second. The same teams use both, from
# different workloads.
start:
  - {node: "node-{1..3}"}
  - deployment: "team-{1..3}/billing"
    env:
      SPRING_DATASOURCE_URL: "jdbc:postgresql://main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"
  - deployment: "team-{1..3}/login, team-{1..3}/queue"
    env: {REDIS_URL: "rediss://sessions.redis.cache.windows.net:6380/0"}
at 1m:
  - crash: "team-{1..3}/billing"
    lines:
      - "org.postgresql.util.PSQLException: Connection to main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432 refused. Check that the hostname and port are correct and that the postmaster is accepting TCP/IP connections."
      - "\tat org.postgresql.core.v3.ConnectionFactoryImpl.openConnectionImpl(ConnectionFactoryImpl.java:346)"
      - "Caused by: java.net.ConnectException: Connection refused"
  - crash: "team-{1..3}/login"
    lines:
      - "redis.exceptions.ConnectionError: Error 111 connecting to sessions.redis.cache.windows.net:6380. Connection refused."
  - crash: "team-{1..3}/queue"
    lines:
      - "Error connecting to Redis on sessions.redis.cache.windows.net:6380 (Errno::ECONNREFUSED) (Redis::CannotConnectError)"
end: 3m30s
expect:
  incidents:
    - {kind: Host, object: main.c9akciq32rga.eu-west-1.rds.amazonaws.com, at: 1m..2m30s}
    - {kind: Host, object: sessions.redis.cache.windows.net, at: 1m..2m30s}
  pages: [{at: 1m..2m40s, count: 2}]
  proposals: []
