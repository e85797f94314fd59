# The rule of one namespace gives its incident a title and an author, and not that of another one.
# Without the rule, the error can be a failure to reach the gateway, so its page waits a moment.
start:
  - {node: node-1}
  - {deployment: "shop/payments, bank/payments"}
at 10s:
  - {rule: shop, title: signing key is not active, text: unknown signing key}
at 30s:
  - crash: shop/payments
    lines: ["FATAL gateway refused 7f3a: unknown signing key k-2612"]
at 35s:
  - crash: bank/payments
    lines: ["FATAL gateway refused 7f3a: unknown signing key k-2612"]
end: 1m30s
expect:
  incidents:
    - {object: shop/payments, cause: TeamRuleMatched, text: a rule that on-call has written}
    - {object: bank/payments, cause: ApplicationCrash}
  pages:
    - {object: shop/payments, text: signing key is not active}
    - {object: bank/payments}
  proposals: []
