# The second level calls a pager whose alert is acknowledged there, and repeats at Opsgenie.
invariants: [pager, lead]
start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: lead, namespace: opsdeck}
      spec:
        channels: [{name: lead, type: opsgenie, config: {base_url: $RECEIVER/lead, api_key: secret-of-lead}}]
        rules: []
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: EscalationPolicy
      metadata: {name: night, namespace: opsdeck}
      spec:
        enabled: true
        levels:
          - {name: on-call, timeoutMinutes: 1, targets: [], notifyChannels: [chat]}
          - {name: lead, targets: [], timeoutMinutes: 30, notifyChannels: [pager, lead], repeatIntervalMinutes: 2}
at 5s:
  - {crash: shop/cart, for: 5m, lines: ["panic: there is no plan"]}
at 20s:
  - {in-pager: shop/cart, does: acknowledge}
end: 30m
