start:
  - {node: "node-{1..3}"}
  - {deployment: shop/cache, nodes: node-1, startup: 3m}
  - {deployment: shop/web, nodes: node-2, env: {CACHE_URL: "http://cache:8080"}}
at 1m:
  - {drain: node-1}
at 1m10s:
  - {crash: shop/web, exit: 139, lines: ['listening']}
end: 2m
expect:
  incidents:
    - {object: shop/web, at: 1m10s..1m20s}
  pages:
    - {object: shop/web, at: 1m10s..1m20s}
  proposals: []
