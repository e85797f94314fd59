# Only the namespace and the time link the two, so the second pages when it becomes critical.
start:
  - node: node-1
  - deployment: shop/cart, shop/search
  - {log: shop/search, every: 1s, lines: [GET /search 200 8.412 ms - 148]}
at 1m:
  - {crash: shop/cart, lines: ["panic: assignment to entry in nil map"]}
at 90s:
  - {person: shop/cart, does: acknowledge}
  - {log: shop/search, every: 2s, lines: [GET /search 500 8.412 ms - 148]}
end: 5m
expect:
  incidents: [{object: shop/cart}, {object: shop/search, severity: critical}]
  pages: [{object: shop/cart}, {object: shop/search, at: 3m30s..5m, acknowledged: never}]
  proposals: []
