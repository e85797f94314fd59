# The error names no server, but a setting does. The release of the neighbor is a coincidence.
start:
  - node: node-1
  - {deployment: shop/broker, env: {WORKERS: "2"}}
  - {deployment: shop/search}
  - {deployment: shop/orders, env: {DATABASE_URL: "postgres://db.example.net:5432/orders"}}
  - {log: shop/orders, every: 1s, lines: [POST /orders 200 8.412 ms - 148]}
at 2m:
  - {rollout: shop/broker, env: {WORKERS: "3"}}
at 2m15s:
  - log: shop/orders
    every: 1s
    instead: true
    lines:
      - '{"level":"error","msg":"request failed","tb":"Traceback (most recent call last):\n  File \"a.py\", line 7\nConnectionRefusedError: [Errno 111] Connection refused"}'
      - POST /orders 500 8.412 ms - 148
end: 4m
expect:
  incidents: [{object: shop/orders}]
  proposals: []
  pages: [{object: shop/orders}]
