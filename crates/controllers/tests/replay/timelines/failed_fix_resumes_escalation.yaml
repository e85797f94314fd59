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
at 1m51s:
  - {crash: shop/checkout, lines: ["panic: CURRENCY must not be empty"]}
end: 8m
expect:
  incidents: [{resolved: never}]
  pages:
    - {text: Incident more severe, repeats: "0", resolved: never}
    - {text: Fix failed, at: 6m50s..7m5s, resolved: never}
  proposals: [{state: Failed}]
  messages:
    - {count: 3, at: 1m..2m}
    - {event: fix_failed, at: 6m50s..7m5s}
    - {event: fix_undone}
    - {event: escalated, at: 7m5s..7m30s}
