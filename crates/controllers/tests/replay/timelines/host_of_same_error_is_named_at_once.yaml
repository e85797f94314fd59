# Most clients still have their connections, and only one error has the address.
start:
  - node: node-1
  - {deployment: "team-{1..3}/api, shop/cart, bank/ledger", env: {CACHE_URL: "redis://cache.example.net:6379"}}
at 10s:
  - {crash: shop/cart, lines: ["panic: redis: dial tcp cache.example.net:6379: connect: connection refused"]}
  - {crash: bank/ledger, lines: ["redis.clients.jedis.exceptions.JedisConnectionException: Failed to create socket."]}
end: 20s
expect:
  incidents: [{kind: Host, object: cache.example.net}]
  pages: [{object: cache.example.net, at: 10s..20s}]
  proposals: []
