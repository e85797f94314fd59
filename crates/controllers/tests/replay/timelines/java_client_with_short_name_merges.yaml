# Java writes the name in front of an address, which here belongs to no object.
start:
  - node: node-1
  - deployment: stock/counts
  - deployment: shop/cart
at 1m:
  - {crash: stock/counts, lines: ["panic: assignment to entry in nil map"]}
at 1m5s:
  - {crash: shop/cart, lines: ["java.net.ConnectException: Connection refused: counts.stock/172.20.9.4:8080"]}
end: 3m
expect:
  incidents: [{object: stock/counts}]
  pages: [{object: stock/counts}]
  proposals: []
