# Only its metrics show that the feed fails, from the same moment as the clients of the database.
start:
  - node: node-1
  - {deployment: data/postgres, image: "postgres:17"}
  - deployment: shop/cart, bank/ledger, news/feed
  - {metric: news/feed, success_ratio: 1}
at 2m:
  - {crash: data/postgres, reason: OOMKilled, exit: 137}
  - {crash: "shop/cart, bank/ledger", lines: ["Error: connect ECONNREFUSED postgres.data:8080"]}
  - {metric: news/feed, success_ratio: 0}
end: 4m
expect:
  incidents: [{object: data/postgres}, {object: news/feed, text: may be related}]
  pages: [{object: data/postgres}, {object: news/feed}]
  proposals: []
