# The server is ready, and now demands a password. No error or setting of `news/feed` names it.
start:
  - node: node-1
  - {deployment: cache/valkey, image: "valkey:8.1", env: {ALLOW_EMPTY_PASSWORD: "yes"}}
  - {deployment: "shop/cart, bank/ledger", env: {REDIS_URL: "redis://valkey.cache:8080"}}
  - deployment: news/feed
at 30s:
  - {rollout: cache/valkey, env: {ALLOW_EMPTY_PASSWORD: "no"}}
at 50s:
  - {crash: "shop/cart, bank/ledger", lines: ["ReplyError: NOAUTH Authentication required."]}
at 1m:
  - {crash: news/feed, lines: ["redis.exceptions.AuthenticationError: Authentication required."]}
end: 2m20s
expect:
  incidents: [{object: cache/valkey, text: it refuses clients that have not changed}, {object: news/feed}]
  pages: [{object: cache/valkey}, {object: news/feed, at: 1m..1m15s}]
  proposals: []
