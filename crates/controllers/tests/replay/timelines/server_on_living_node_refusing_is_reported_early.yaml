# The log of the server can be read, so its client need not wait for a dead node to be marked.
start:
  - node: node-{1..2}
  - {deployment: shop/cache, nodes: node-1, image: "redis:7.4"}
  - {deployment: shop/api, nodes: node-2, env: {REDIS_URL: "redis://cache:8080"}}
  - {log: shop/api, every: 1s, lines: ['10.0.0.9 - - "GET /cart HTTP/1.1" 200 612']}
at 1m:
  - log: shop/api
    every: 1s
    instead: true
    lines: ["ERROR dial tcp cache:8080: connect: connection refused", '10.0.0.9 - - "GET /cart HTTP/1.1" 500 61']
end: 2m
expect:
  incidents:
    - {at: 1m..1m50s}
  pages:
    - {at: 1m..1m50s}
  proposals: []
