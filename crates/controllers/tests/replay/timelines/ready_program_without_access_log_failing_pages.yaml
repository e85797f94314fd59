# A gRPC service stays Ready and has no access log. Each charge now fails where each used to
# succeed.
start:
  - {node: "node-{1..3}"}
  - {deployment: shop/payment, replicas: 2}
  - {deployment: shop/checkout, env: {PAYMENT_ADDR: "payment:8080"}}
  - {log: shop/payment, every: 1s, lines: ['{"level":"info","msg":"Transaction processed"}']}
at 3m:
  - log: shop/payment
    every: 1s
    instead: true
    lines:
      - "{\"level\":\"error\",\"msg\":\"charge failed\",\"err\":\"TypeError: Cannot read properties of undefined (reading 'units')\"}"
end: 6m30s
expect:
  incidents:
    - {object: shop/payment, at: 3m..6m}
  pages:
    - {object: shop/payment, at: 3m..6m}
  proposals: []
