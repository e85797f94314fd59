# Nothing tells which server `post/sorter` has lost. `zoo/tickets` has another one in its settings.
start:
  - node: node-1
  - deployment: auth/tokens, post/sorter
  - {deployment: "shop/cart, bank/ledger", env: {TOKENS_URL: "http://tokens.auth:8080"}}
  - {deployment: zoo/tickets, env: {PRINTER_URL: "https://print.example.org"}}
at 10s:
  - {crash: auth/tokens, reason: OOMKilled, exit: 137}
at 12s:
  - {crash: "shop/cart, bank/ledger", lines: ["Error: connect ECONNREFUSED tokens.auth:8080"]}
at 50s:
  - {crash: "post/sorter, zoo/tickets", lines: ["FATAL cannot refresh the session: 503 Service Unavailable"]}
end: 2m10s
expect:
  incidents: [{object: auth/tokens}, {object: post/sorter, text: may be related}, {object: zoo/tickets, at: 50s..2m5s}]
  pages: [{object: auth/tokens}, {text: "2 more incidents", at: 50s..2m5s}]
  proposals: []
