# The errors of one client turn from the broker, which is acknowledged, to a cache.
start:
  - node: node-1
  - deployment: shop/cart, bank/ledger, media/encoder
  - {log: "shop/cart, bank/ledger, media/encoder", every: 1s, lines: [GET /a 200 8.4 ms - 148]}
at 1m:
  - log: shop/cart, bank/ledger, media/encoder
    every: 1s
    instead: true
    lines: ["ERROR publish failed: dial tcp mq.example.com:5672: connect: connection refused", POST /a 503 4.1 ms - 52]
at 2m:
  - {person: mq.example.com, does: acknowledge}
at 2m30s:
  - log: media/encoder
    every: 1s
    instead: true
    lines: ["ERROR read failed: dial tcp redis.example.com:6379: connect: connection refused", GET /a 500 2.0 ms - 52]
end: 5m30s
expect:
  incidents: [{object: mq.example.com, resolved: never}, {object: media/encoder, resolved: never}]
  pages:
    - {object: mq.example.com, acknowledged: 2m}
    - {object: media/encoder, text: redis.example.com, acknowledged: never}
  proposals: []
