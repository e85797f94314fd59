# Two workloads of one namespace fail together, but the error of one names an outside service.
start:
  - node: node-1
  - deployment: shop/search
  - {deployment: shop/mailer, env: {MAIL_URL: "https://api.postbird.example"}}
  - {metric: shop/mailer, success_ratio: 1}
at 1m:
  - {crash: shop/search, reason: OOMKilled, exit: 137}
at 1m20s:
  - {log: shop/mailer, every: 2s, lines: ["Postbird::Error: this key has been revoked"]}
  - {metric: shop/mailer, success_ratio: 0}
end: 3m20s
expect:
  incidents: [{object: shop/search}, {object: shop/mailer}]
  pages: [{object: shop/search}, {object: shop/mailer}]
  proposals: []
