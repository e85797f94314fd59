# `data` may comment in `bank`, so it stops the shared pager. Only `bank` stops its own.
invariants: [pager, data, bank]
start:
  - node: node-1
  - deployment: data/postgres, bank/ledger
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: data, namespace: data}
      spec:
        channels: [{name: data, type: pagerduty, config: {base_url: $RECEIVER/data, routing_key: data-key}}]
        rules: [{name: data, severities: [critical], channels: [data]}]
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: bank}
      spec:
        channels: [{name: bank, type: pagerduty, config: {base_url: $RECEIVER/bank, routing_key: bank-key}}]
        rules: [{name: bank, severities: [critical], channels: [bank]}]
at 5s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 15s:
  - {crash: bank/ledger, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 50s:
  - {person: data/postgres, does: acknowledge, rights: data, commenter: true}
at 1m5s:
  - {person: data/postgres, does: acknowledge, rights: bank}
end: 1m20s
expect:
  incidents: [{object: data/postgres}]
  pages:
    - {channel: data, acknowledged: 50s..52s, resolved: never}
    - {channel: pager, acknowledged: 50s..52s, resolved: never}
    - {channel: bank, acknowledged: 1m5s..1m7s, resolved: never}
  proposals: []
