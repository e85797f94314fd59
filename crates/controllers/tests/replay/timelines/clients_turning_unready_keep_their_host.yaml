# For a minute, the unready clients have no symptom. Two others then name only the IP address.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger", env: {DB_HOST: db.example.net}}
  - deployment: news/feed, maps/tiles
  - {metric: "shop/cart, bank/ledger", success_ratio: 1}
at 2m:
  - log: shop/cart, bank/ledger
    lines: ["ERROR dial tcp db.example.net/10.40.0.7:5432: i/o timeout"]
    every: 2s
  - {metric: "shop/cart, bank/ledger", success_ratio: 0}
at 3m20s:
  - unready: shop/cart, bank/ledger
at 3m30s:
  - {crash: "news/feed, maps/tiles", lines: ["FATAL dial tcp 10.40.0.7:5432: i/o timeout"]}
end: 4m40s
expect:
  incidents: [{object: db.example.net, resolved: never}]
  pages: [{object: db.example.net}]
  proposals: []
