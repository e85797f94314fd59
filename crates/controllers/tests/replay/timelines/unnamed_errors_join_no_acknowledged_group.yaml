# A certificate and a DNS zone each break two teams. Later errors of the same kinds name no host.
start:
  - node: node-1
  - deployment: shop/cart, bank/ledger, shop/search, bank/cards, wiki/pages, zoo/tickets
at 10s:
  - crash: shop/cart
    lines: ['panic: Get "https://stock.corp.example.net/v1": x509: certificate has expired or is not yet valid']
  - crash: bank/ledger
    lines: ["FetchError: request to https://prices.corp.example.net:8443/v2 failed, reason: certificate has expired"]
  - {crash: shop/search, lines: ["Error: getaddrinfo ENOTFOUND carts.apps.example.org"]}
  - {crash: bank/cards, lines: ["panic: dial tcp: lookup books.apps.example.org on 10.96.0.10:53: no such host"]}
at 90s:
  - acknowledge: opsdeck
at 3m:
  - {crash: wiki/pages, lines: ["FATAL tls: private key does not match public key"]}
at 4m10s:
  - {crash: zoo/tickets, lines: ["socket.gaierror: [Errno -2] Name or service not known"]}
end: 5m30s
expect:
  incidents: [{cause: SharedError, count: 2}, {object: wiki/pages}, {object: zoo/tickets}]
  pages: [{at: 10s..90s, count: 2}, {object: wiki/pages, at: 3m..4m}, {object: zoo/tickets, at: 4m10s..5m30s}]
  proposals: []
