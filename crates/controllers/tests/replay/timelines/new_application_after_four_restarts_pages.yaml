# A new application exits while its database starts, and goes on exiting afterwards. Its fourth
# restart comes after about 80 seconds.
start:
  - {node: "node-{1..3}"}
  - {deployment: shop/web}
at 1m:
  - {deployment: crm/postgres, startup: 1m}
  - {deployment: crm/web, env: {DATABASE_URL: "postgresql://postgres/app?pool=5"}}
  - crash: crm/web
    lines:
      - "PG::ConnectionBad: could not connect to server: Connection refused"
      - '	Is the server running on host "postgres" (10.96.8.4) and accepting'
      - "\tTCP/IP connections on port 8080?"
at 2m1s:
  - crash: crm/web
    lines:
      - "/app/config/initializers/billing.rb:3:in `<main>': uninitialized constant Billing::Client (NameError)"
end: 4m
expect:
  incidents:
    - {object: crm/web, at: 1m55s..3m10s}
  pages:
    - {object: crm/web, at: 1m55s..3m10s}
  proposals: []
