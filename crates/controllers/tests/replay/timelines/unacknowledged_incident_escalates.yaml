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
          - {name: on-call, timeoutMinutes: 5, targets: []}
          - {name: lead, timeoutMinutes: 30, targets: [], notifyChannels: [chat]}
at 1m:
  - {crash: shop/checkout, exit: 2}
end: 8m
expect:
  incidents:
    - {object: shop/checkout, cause: ApplicationCrash}
  pages:
    - {object: shop/checkout, at: 1m..1m10s}
  proposals: []
  messages:
    - {event: opened, at: 1m..1m10s}
    - {event: escalated, at: 6m..6m10s}
