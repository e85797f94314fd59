# The exception has only a status. The line below it names the server that is down.
start:
  - node: node-1
  - deployment: stock/counts
  - deployment: shop/cart
at 1m:
  - {crash: stock/counts, lines: ["panic: assignment to entry in nil map"]}
at 1m10s:
  - crash: shop/cart
    lines:
      - "gateway.errors.ApiException: (500)"
      - "Body: no response from http://counts.stock.svc:8080/items"
end: 3m
expect:
  incidents: [{object: stock/counts}]
  pages: [{object: stock/counts}]
  proposals: []
