# Somebody acknowledges the `high` alert of a joined incident in PagerDuty.
# The critical root rings until its own alert is acknowledged there.
invariants: [pager, severe]
start:
  - node: node-1
  - deployment: data/postgres
  - {deployment: shop/cart, replicas: 2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: severe, namespace: opsdeck}
      spec:
        channels: [{name: severe, type: pagerduty, config: {base_url: $RECEIVER/severe, routing_key: a}}]
        rules: [{name: severe, severities: [critical, high], channels: [severe]}]
at 5s:
  - {crash: shop/cart, pod: 1, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 40s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 1m:
  - {in-pager: shop/cart, channel: severe, does: acknowledge, webhook: true}
at 1m15s:
  - {in-pager: data/postgres, channel: severe, does: acknowledge, webhook: true}
end: 1m20s
expect:
  incidents: [{object: shop/cart, resolved: 40s..50s, text: superseded}, {object: data/postgres}]
  pages:
    - {channel: severe, object: shop/cart, severity: high, acknowledged: 1m}
    - {channel: severe, object: data/postgres, severity: critical, at: 40s..50s, acknowledged: 1m15s, resolved: never}
    - {channel: pager, object: data/postgres, at: 40s..50s, acknowledged: 1m15s..1m17s, resolved: never}
  proposals: []
