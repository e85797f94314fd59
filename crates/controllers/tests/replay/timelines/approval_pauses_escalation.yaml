start:
  - node: node-1
  - deployment: shop/checkout
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: EscalationPolicy
      metadata: {name: night, namespace: opsdeck}
      spec:
        enabled: true
        levels:
          - {name: on-call, timeoutMinutes: 1, targets: []}
          - {name: lead, timeoutMinutes: 30, targets: [], notifyChannels: [chat]}
at 1m:
  - {rollout: shop/checkout, env: {CURRENCY: ""}}
  - {crash: shop/checkout, revision: 2, lines: ["panic: CURRENCY must not be empty"]}
at 1m50s:
  - approve: shop/checkout
end: 5m
expect:
  incidents: [{stage: Resolved}]
  pages: []
  proposals: [{state: Fixed}]
  messages: [{event: opened}, {event: approval_waiting}, {event: fix_succeeded}, {event: resolved}]
