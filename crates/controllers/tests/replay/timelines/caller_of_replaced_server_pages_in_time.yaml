# The only replica of a server is replaced, and its caller does not recover.
start:
  - node: node-{1..3}
  - {deployment: shop/cache, nodes: node-1}
  - {deployment: shop/web, nodes: node-2, env: {CACHE_URL: "http://cache:8080"}}
at 30s:
  - {drain: node-1}
  - {crash: shop/web, lines: ['dial tcp cache:8080: connect: connection refused']}
at 35s:
  - {recover: node-1}
end: 2m40s
expect:
  incidents:
    - {object: "shop/web, shop/cache"}
  pages:
    - {object: "shop/web, shop/cache", at: 30s..2m30s}
  proposals: []
