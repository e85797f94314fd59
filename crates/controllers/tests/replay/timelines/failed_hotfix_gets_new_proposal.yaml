start:
  - node: node-1
  - {deployment: shop/checkout, replicas: 2}
at 1m:
  - {rollout: shop/checkout, env: {CURRENCY: ""}}
  - {crash: shop/checkout, revision: 2, lines: ["panic: CURRENCY must not be empty"]}
at 2m:
  - {rollout: shop/checkout, env: {CURRENCY: "?"}}
  - {crash: shop/checkout, revision: 3, lines: ["panic: CURRENCY is invalid"]}
end: 3m30s
expect:
  incidents: [{object: shop/checkout}]
  proposals:
    - {at: 1m..1m20s, state: Withdrawn}
    - {at: 2m10s..3m, state: WaitingForApproval}
  pages: []
