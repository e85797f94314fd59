# The team acknowledges with kubectl, so the controller must store the severity that it has seen.
invariants: [pager, severe]
start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: severe, namespace: opsdeck}
      spec:
        channels: [{name: severe, type: pagerduty, config: {base_url: $RECEIVER/severe, routing_key: a}}]
        rules: [{name: severe, severities: [critical, high], channels: [severe]}]
at 5s:
  - {crash: shop/cart, pod: 1, lines: ["panic: there is no plan"]}
at 20s:
  - acknowledge: shop
at 40s:
  - {crash: shop/cart, lines: ["panic: there is no plan"]}
end: 1m
expect:
  incidents: [{object: shop/cart, severity: critical}]
  pages:
    - {channel: severe, severity: high, acknowledged: 20s..22s, resolved: 40s..45s}
    - {channel: severe, severity: critical, at: 40s..45s, acknowledged: never}
    - {channel: pager, at: 40s..45s, acknowledged: never}
  proposals: []
