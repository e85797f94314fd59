# The level has two minutes, of which the time in the stage Recovering takes nothing.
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
          - {name: on-call, timeoutMinutes: 2, targets: []}
          - {name: lead, timeoutMinutes: 30, targets: [], notifyChannels: [chat]}
at 1m:
  - {crash: shop/checkout, for: 5s, lines: ["panic: assignment to entry in nil map"]}
at 3m10s:
  - {crash: shop/checkout, lines: ["panic: assignment to entry in nil map"]}
end: 6m
expect:
  incidents: [{resolved: never}]
  pages: [{at: 1m..1m10s, resolved: never}]
  proposals: []
  messages: [{event: opened}, {event: escalated, at: 3m20s..5m10s}]
