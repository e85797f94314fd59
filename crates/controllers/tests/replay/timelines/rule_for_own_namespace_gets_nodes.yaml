# A node is in no namespace, and its incident is in Opsdeck's. The pager `platform` and the
# escalation get it, but not the incident of a workload.
start:
  - node: node-{1..2}
  - {deployment: "shop/cart, bank/ledger", nodes: node-1}
  - {deployment: zoo/tickets, nodes: node-2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: platform, namespace: opsdeck}
      spec:
        channels:
          - {name: platform, type: pagerduty, config: {base_url: $RECEIVER/platform, routing_key: p}}
          - {name: lead, type: pagerduty, config: {base_url: $RECEIVER/lead, routing_key: l}}
        rules: [{name: own, namespaces: [opsdeck], channels: [platform]}]
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: EscalationPolicy
      metadata: {name: night, namespace: opsdeck}
      spec:
        enabled: true
        levels:
          - {name: on-call, timeoutMinutes: 1, targets: []}
          - {name: lead, timeoutMinutes: 30, targets: [], notifyChannels: [lead]}
at 10s:
  - not-ready: node-1
at 3m:
  - {crash: zoo/tickets, lines: ["panic: assignment to entry in nil map"]}
end: 3m40s
expect:
  incidents: [{object: node-1}, {object: zoo/tickets}]
  pages:
    - {channel: pager, object: node-1}
    - {channel: platform, object: node-1}
    - {channel: lead, object: node-1}
    - {channel: pager, object: zoo/tickets}
  proposals: []
