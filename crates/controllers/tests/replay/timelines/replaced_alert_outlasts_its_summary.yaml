# Neither failure has a cause of its own. The second page of `cart` follows only its first, and rings
# at once. The third follows that of `api`, so it waits for a summary, and the old alert stays open.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/api", replicas: 2}
at 5s:
  - {crash: shop/cart, lines: ["FATAL dial tcp db.example.com:5432: connect: connection refused"]}
at 20s:
  - {person: shop/cart, does: acknowledge}
at 30s:
  - {person: shop/cart, does: unacknowledge}
at 3m:
  - {crash: bank/api, lines: ["FATAL dial tcp queue.example.org:5672: connect: connection refused"]}
  - {person: shop/cart, does: acknowledge}
at 3m15s:
  - {person: shop/cart, does: unacknowledge}
end: 5m
expect:
  incidents:
    - {object: shop/cart}
    - {object: bank/api}
  proposals: []
  pages:
    - {at: 5s..15s, resolved: 30s..32s}
    - {at: 30s..32s, resolved: 3m45s..3m47s}
    - {at: 3m..3m10s, resolved: never}
    - {at: 3m45s..3m47s, resolved: never}
