# Two workloads cannot reach a database, while twelve others keep serving from it.
start:
  - {node: "node-{1..3}"}
  - deployment: "team-{1..12}/api, shop/orders"
    env: {DATABASE_URL: "postgres://app@main.c9akciq32rga.eu-west-1.rds.amazonaws.com:5432/app"}
  - {deployment: blog/web, env: {PGHOST: main.c9akciq32rga.eu-west-1.rds.amazonaws.com}}
  - log: "team-{1..12}/api"
    every: 1s
    lines: ['{"method":"GET","path":"/items","status":200,"duration_ms":12}']
at 1m:
  - crash: shop/orders
    lines:
      - "failed to connect to `host=main.c9akciq32rga.eu-west-1.rds.amazonaws.com user=app database=app`: dial error (dial tcp 10.40.3.17:5432: i/o timeout)"
  - crash: blog/web
    lines:
      - 'psycopg2.OperationalError: connection to server at "main.c9akciq32rga.eu-west-1.rds.amazonaws.com" (10.40.3.17), port 5432 failed: Connection timed out'
end: 3m20s
expect:
  incidents:
    - {object: shop/orders, at: 1m..2m}
    - {object: blog/web, at: 1m..2m}
  pages: [{at: 1m..2m10s, count: 2}]
  proposals: []
