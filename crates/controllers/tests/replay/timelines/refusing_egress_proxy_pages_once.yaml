# The errors name the hosts behind the proxy. One client has the variable in a Secret.
start:
  - node: node-1
  - deployment: network/egress, zoo/mail
  - {deployment: "shop/cards, bank/rates", env: {HTTPS_PROXY: "http://egress.network:8080"}}
at 10s:
  - {crash: shop/cards, lines: ['panic: Post "https://pay.example.com/v1/charges": Forbidden']}
  - {crash: bank/rates, lines: ["Error: tunneling socket could not be established, statusCode=403"]}
at 30s:
  - {crash: zoo/mail, lines: ['java.io.IOException: Unable to tunnel through proxy. Proxy returns "HTTP/1.1 403"']}
end: 1m30s
expect:
  incidents: [{object: network/egress, cause: DependencyUnavailable}]
  pages: [{object: network/egress}]
  proposals: []
