# Somebody takes the deploy back without Opsdeck, and a later release brings the value back.
start:
  - node: node-1
  - {deployment: shop/checkout, replicas: 2, env: {CURRENCY: EUR}}
at 1m:
  - {rollout: shop/checkout, env: {CURRENCY: EURO}}
  - {crash: shop/checkout, revision: 2, lines: ["panic: CURRENCY must have three letters"]}
at 2m30s:
  - {rollout: shop/checkout, env: {CURRENCY: EUR}}
at 8m30s:
  - {rollout: shop/checkout, image: "registry.example.com/checkout:2.0", env: {CURRENCY: EURO}}
  - {crash: shop/checkout, revision: 4, lines: ["panic: CURRENCY must have three letters"]}
end: 9m30s
expect:
  incidents:
    - {object: shop/checkout, resolved: never, text: "This has failed before: the variable CURRENCY set to EURO caused INC-"}
  proposals:
    - {object: shop/checkout, state: Withdrawn}
    - {object: shop/checkout}
  pages: []
