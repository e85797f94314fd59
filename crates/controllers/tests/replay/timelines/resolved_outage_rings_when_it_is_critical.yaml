# Somebody resolves the incident while one of two pods crashes. A restart leaves it closed.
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
at 30s:
  - {person: shop/cart, does: resolve}
at 50s:
  - restart: opsdeck
at 1m30s:
  - {crash: shop/cart, lines: ["panic: there is no plan"]}
end: 2m
expect:
  incidents: [{object: shop/cart, severity: critical, resolved: never}]
  pages:
    - {channel: severe, severity: high, at: 5s..30s, resolved: 30s..35s}
    - {channel: severe, severity: critical, at: 1m30s..1m45s, resolved: never}
    - {channel: pager, at: 1m30s..1m45s, resolved: never}
  proposals: []
