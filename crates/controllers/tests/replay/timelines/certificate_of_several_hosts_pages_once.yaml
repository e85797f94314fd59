# A wildcard certificate expires. Two clients of each host must not make it the cause.
start:
  - node: node-1
  - deployment: shop/cart, shop/search, bank/ledger, bank/cards
at 10s:
  - crash: shop/cart, bank/ledger
    lines: ['panic: Get "https://stock.corp.example.net/v1": x509: certificate has expired or is not yet valid']
  - crash: shop/search, bank/cards
    lines: ["FetchError: request to https://prices.corp.example.net:8443/v2 failed, reason: certificate has expired"]
end: 1m30s
expect:
  incidents: [{cause: SharedError, text: 4 workloads in 2 namespaces}]
  pages: [{text: certificate expired}]
  proposals: []
