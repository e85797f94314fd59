start:
  - node: node-1
  - deployment: team-{1..40}/app, shop/checkout
  - {crash: "team-{1..40}/app", lines: ["panic: assignment to entry in nil map"]}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: EscalationPolicy
      metadata: {name: night, namespace: opsdeck}
      spec:
        enabled: true
        levels:
          - {name: on-call, timeoutMinutes: 2, targets: []}
          - {name: lead, timeoutMinutes: 30, targets: [], notifyChannels: [chat]}
at 1m30s:
  - {crash: shop/checkout, lines: ["panic: index out of range"]}
end: 3m
expect:
  incidents:
    - {count: 40, object: "team-{1..40}/app", at: 0s..10s, resolved: never}
    - {object: shop/checkout}
  pages:
    - {object: "", text: "installation of Opsdeck: 40"}
    - {object: shop/checkout, at: 1m30s..1m40s}
  proposals: []
  messages:
    - {event: summary, text: "installation of Opsdeck: 40"}
    - {event: opened, object: shop/checkout}
