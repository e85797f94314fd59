# The channel `high` gets no critical incident, so it learns nothing of the database. Its alert
# outlasts the join and the acknowledgement of the root's owner, and returns after a resolve in the
# pager.
start:
  - node: node-1
  - deployment: data/postgres
  - {deployment: shop/cart, replicas: 2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: high, namespace: opsdeck}
      spec:
        channels: [{name: high, type: pagerduty, config: {base_url: $RECEIVER/high, routing_key: a}}]
        rules: [{name: high, severities: [high], channels: [high]}]
at 5s:
  - {crash: shop/cart, pod: 1, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 40s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 1m:
  - {person: data/postgres, does: acknowledge, rights: data, commenter: true}
at 1m20s:
  - {in-pager: shop/cart, channel: high, does: resolve}
end: 16m20s
expect:
  incidents: [{object: shop/cart, resolved: 40s..50s, text: superseded}, {object: data/postgres}]
  pages:
    - {channel: high, object: shop/cart, at: 5s..35s, acknowledged: never, resolved: 1m20s}
    - {channel: pager, object: data/postgres, at: 40s..50s, acknowledged: 1m..1m2s}
    - {channel: high, object: shop/cart, at: 1m20s..16m20s, acknowledged: never, resolved: never}
  proposals: []
