# Nothing names the server that refuses, but only one has changed.
start:
  - node: node-1
  - {deployment: shop/broker, env: {BIND: 0.0.0.0}}
  - {deployment: shop/search}
  - {deployment: shop/orders}
  - {log: shop/orders, every: 1s, lines: [POST /orders 200 8.412 ms - 148]}
at 20m:
  - {rollout: shop/broker, env: {BIND: 127.0.0.1}}
at 1215s:
  - log: shop/orders
    every: 1s
    instead: true
    lines:
      - '{"level":"error","msg":"request failed","tb":"Traceback (most recent call last):\n  File \"a.py\", line 7\nConnectionRefusedError: [Errno 111] Connection refused"}'
      - POST /orders 500 8.412 ms - 148
end: 23m
expect:
  incidents: [{object: shop/orders}]
  proposals: [{object: shop/broker, state: WaitingForApproval}]
  pages: [{object: shop/orders}]
