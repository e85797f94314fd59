# A direct fix is not in Git, so the next deploy brings the value back.
start:
  - node: node-1
  - {deployment: shop/checkout, replicas: 2, env: {CURRENCY: EUR}}
at 1m:
  - {rollout: shop/checkout, env: {CURRENCY: EURO}}
  - {crash: shop/checkout, revision: 2, lines: ["panic: CURRENCY must have three letters"]}
at 1m30s:
  - approve: shop/checkout
at 5m:
  - {rollout: shop/checkout, image: "registry.example.com/checkout:2.0", env: {CURRENCY: EURO}}
  - {crash: shop/checkout, revision: 4, lines: ["panic: CURRENCY must have three letters"]}
end: 6m
expect:
  incidents:
    - {object: shop/checkout, resolved: never, text: "This has failed before: the variable CURRENCY set to EURO caused INC-"}
  proposals:
    - {object: shop/checkout, state: Fixed}
    - {object: shop/checkout, state: WaitingForApproval}
  pages: []
