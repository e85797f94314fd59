# A person lowers the severity of an acknowledged outage. `severe` still selects it,
# and must not ring again.
start:
  - node: node-1
  - deployment: shop/cart
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: severe, namespace: opsdeck}
      spec:
        channels: [{name: severe, type: pagerduty, config: {base_url: $RECEIVER/severe, routing_key: a}}]
        rules: [{name: severe, severities: [critical, high], channels: [severe]}]
at 5s:
  - {crash: shop/cart, lines: ["panic: there is no plan"]}
at 20s:
  - {person: shop/cart, does: acknowledge, rights: shop}
at 30s:
  - patch: Issue/shop/cart
    with:
      spec: {severity: high}
      metadata:
        annotations:
          opsdeck.io/correction: '{"at":"2026-09-23T12:00:30Z","by":"mira","originalSeverity":"critical","severity":"high"}'
end: 1m
expect:
  incidents: [{object: shop/cart, severity: high}]
  pages:
    - {channel: severe, severity: critical, acknowledged: 20s..22s, resolved: never}
    - {channel: pager, acknowledged: 20s..22s, resolved: never}
  proposals: []
