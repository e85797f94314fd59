# `bank` may comment everywhere, and has acknowledged its incident, which then joins the database.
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
  - {crash: bank/ledger, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 30s:
  - {person: bank/ledger, does: acknowledge, rights: bank, commenter: true}
at 40s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
end: 1m45s
expect:
  incidents: [{object: bank/ledger, text: superseded}, {object: data/postgres}]
  pages:
    - {channel: bank, object: bank/ledger, acknowledged: 30s..32s, resolved: never}
    - {channel: pager, object: bank/ledger, acknowledged: 30s..32s}
    - {channel: pager, object: data/postgres, acknowledged: never, resolved: never}
    - {channel: data, object: data/postgres, acknowledged: never, resolved: never}
  proposals: []
