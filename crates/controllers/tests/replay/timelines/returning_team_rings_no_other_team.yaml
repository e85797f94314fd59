# Only `shop` fails for eight minutes. The return of `bank` is no news for it.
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
  - {in-pager: bank/ledger, does: acknowledge, channel: bank}
  - {person: data/postgres, does: acknowledge, rights: shop}
at 9m:
  - {crash: bank/ledger, lines: *refused}
end: 9m30s
expect:
  incidents: [{object: data/postgres, resolved: never}]
  pages:
    - {channel: pager, at: 5s..15s}
    - {channel: pager, at: 9m..9m15s}
    - {channel: shop, acknowledged: 35s, resolved: never}
    - {channel: bank, resolved: 5m40s..8m}
    - {channel: bank, at: 9m..9m15s, acknowledged: never}
  proposals: []
