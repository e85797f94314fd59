# Both workloads fail to reach something, but the second one has just got that address.
start:
  - node: node-1
  - {deployment: shop/cart, env: {DATABASE_URL: "postgres://db.example.com:5432/app"}}
  - {deployment: bank/ledger, env: {CACHE_URL: "redis://cache.example.net:6379"}}
at 10s:
  - {crash: shop/cart, lines: ["dial tcp db.example.com:5432: connect: connection refused"]}
at 1m:
  - {rollout: bank/ledger, env: {CACHE_URL: "redis://cache.example.org:6379"}}
at 1m20s:
  - {crash: bank/ledger, revision: 2, lines: ["dial tcp cache.example.org:6379: i/o timeout"]}
end: 2m30s
expect:
  incidents:
    - {object: shop/cart}
    - {object: bank/ledger}
  pages:
    - {object: shop/cart}
    - {object: bank/ledger}
  proposals:
    - {object: bank/ledger}
