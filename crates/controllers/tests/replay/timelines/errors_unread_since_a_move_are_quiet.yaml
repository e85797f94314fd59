# A drain moves an only replica. Its client recovers, but its log cannot be read for two minutes.
start:
  - node: node-{1..3}
  - {deployment: shop/cache, nodes: node-1, startup: 20s, image: "redis:7.4"}
  - {deployment: shop/api, nodes: node-2, env: {REDIS_URL: "redis://cache:8080"}}
  - {log: shop/api, every: 1s, lines: ['10.0.0.9 - - "GET /cart HTTP/1.1" 200 612']}
at 1m:
  - {drain: node-1}
  - log: shop/api
    every: 1s
    for: 25s
    instead: true
    lines: ["ERROR dial tcp cache:8080: connect: connection refused", '10.0.0.9 - - "GET /cart HTTP/1.1" 500 61']
at 1m35s:
  - {unreachable: node-2}
at 3m40s:
  - {recover: node-2}
end: 4m30s
expect:
  incidents: []
  pages: []
  proposals: []
