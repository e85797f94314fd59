# The names of one zone are gone. A name of another zone is a problem of its own.
start:
  - node: node-1
  - deployment: shop/cart, bank/ledger, zoo/tickets
at 10s:
  - {crash: shop/cart, lines: ["Error: getaddrinfo ENOTFOUND carts.corp.example.net"]}
  - {crash: bank/ledger, lines: ["panic: dial tcp: lookup books.corp.example.net on 10.96.0.10:53: no such host"]}
  - {crash: zoo/tickets, lines: ["Error: getaddrinfo ENOTFOUND print.example.org"]}
end: 1m30s
expect:
  incidents: [{cause: SharedError, text: 2 workloads in 2 namespaces}, {object: zoo/tickets}]
  pages: [{object: zoo/tickets}, {text: DNS resolution fails}]
  proposals: []
