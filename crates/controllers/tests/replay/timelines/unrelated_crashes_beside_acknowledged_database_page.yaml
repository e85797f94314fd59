# The Postgres of `search` is down for two other teams, and acknowledged. Four workloads with their
# own databases then crash with an error that their server has sent.
invariants: [pager]
start:
  - node: node-1
  - {deployment: search/postgres, image: "postgres:17"}
  - {deployment: "news/feed, blog/web", env: {DB_HOST: postgres.search.svc}}
  - deployment: shop/cart, bank/ledger, post/sorter, zoo/tickets
at 10s:
  - {crash: search/postgres, reason: OOMKilled, exit: 137}
  - {crash: "news/feed, blog/web", lines: ["FATAL dial tcp postgres.search.svc:8080: connect: connection refused"]}
at 40s:
  - {person: search/postgres, does: acknowledge}
at 1m:
  - {crash: shop/cart, lines: ['psycopg2.errors.UndefinedColumn: column "discount" does not exist']}
at 1m30s:
  - crash: bank/ledger
    lines: ['org.postgresql.util.PSQLException: ERROR: duplicate key value violates unique constraint "entries_pkey"']
at 2m:
  - {crash: post/sorter, lines: ["PG::TRDeadlockDetected: ERROR:  deadlock detected"]}
at 2m30s:
  - crash: zoo/tickets
    lines: ["java.sql.SQLException: Access denied for user 'zoo'@'10.8.0.7' (using password: YES)"]
end: 3m
expect:
  incidents:
    - {object: search/postgres}
    - {object: "shop/cart, bank/ledger, post/sorter, zoo/tickets", count: 4}
  pages:
    - {object: search/postgres, acknowledged: 40s..50s}
    - {object: shop/cart, at: 1m..1m15s}
    - {object: bank/ledger, at: 1m30s..1m45s}
    - {object: post/sorter, at: 2m..2m15s}
    - {object: zoo/tickets, at: 2m30s..2m45s}
  proposals: []
