# `shop` has acknowledged its incident, which then joins the database. That counts for its own
# pager, but not for `bank`, nor for `both`, which serves the two teams.
invariants: [pager, shop, bank, both]
start:
  - node: node-1
  - deployment: data/postgres, shop/cart, bank/ledger
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: shop, namespace: shop}
      spec:
        channels: [{name: shop, type: pagerduty, config: {base_url: $RECEIVER/shop, routing_key: a}}]
        rules: [{name: shop, severities: [critical], channels: [shop]}]
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: bank}
      spec:
        channels: [{name: bank, type: pagerduty, config: {base_url: $RECEIVER/bank, routing_key: b}}]
        rules: [{name: bank, severities: [critical], channels: [bank]}]
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: both, namespace: opsdeck}
      spec:
        channels: [{name: both, type: pagerduty, config: {base_url: $RECEIVER/both, routing_key: c}}]
        rules: [{name: both, namespaces: [shop, bank], channels: [both]}]
at 5s:
  - {crash: shop/cart, lines: &refused ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 30s:
  - {person: shop/cart, does: acknowledge, rights: shop}
at 40s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 1m:
  - {crash: bank/ledger, lines: *refused}
end: 1m45s
expect:
  incidents: [{object: shop/cart, resolved: 40s..50s, text: superseded}, {object: data/postgres}]
  pages:
    - {channel: shop, object: shop/cart, acknowledged: 30s..32s, resolved: never}
    - {channel: both, object: shop/cart, acknowledged: 30s..32s}
    - {channel: pager, object: shop/cart, acknowledged: 30s..32s}
    - {channel: pager, object: data/postgres, at: 40s..50s, acknowledged: never, resolved: never}
    - {channel: bank, at: 1m..1m30s, acknowledged: never, resolved: never}
    - {channel: both, at: 1m..1m30s, acknowledged: never, resolved: never}
  proposals: []
