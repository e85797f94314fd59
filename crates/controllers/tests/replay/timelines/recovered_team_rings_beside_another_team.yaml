# `bank` is healthy for about four minutes, so its next failure is a relapse, which rings after five.
invariants: [pager, bank, shop]
start:
  - node: node-1
  - deployment: bank/ledger, shop/cart, data/postgres
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: bank}
      spec:
        channels: [{name: bank, type: pagerduty, config: {base_url: $RECEIVER/bank, routing_key: b}}]
        rules: [{name: critical, severities: [critical], channels: [bank]}]
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: shop, namespace: shop}
      spec:
        channels: [{name: shop, type: pagerduty, config: {base_url: $RECEIVER/shop, routing_key: c}}]
        rules: [{name: critical, severities: [critical], channels: [shop]}]
at 5s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 15s:
  - crash: shop/cart
    lines: &refused ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]
  - {crash: bank/ledger, lines: *refused, for: 25s}
at 35s:
  - {person: data/postgres, does: acknowledge}
at 5m30s:
  - {crash: bank/ledger, lines: *refused}
end: 11m
expect:
  incidents: [{object: data/postgres, resolved: never}]
  pages:
    - {channel: pager, acknowledged: 35s}
    - {channel: shop, acknowledged: 35s, resolved: never}
    - {channel: bank, acknowledged: 35s}
    - {channel: bank, at: 10m30s..10m45s, acknowledged: never}
  proposals: []
