# The pager of `bank` has rung for an incident that joins the database. `bank` acknowledges the root.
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
at 40s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 1m30s:
  - {person: data/postgres, does: acknowledge, rights: bank}
end: 1m45s
expect:
  incidents: [{object: bank/ledger, text: superseded}, {object: data/postgres}]
  pages:
    - {channel: bank, object: bank/ledger, acknowledged: 1m30s..1m32s, resolved: never}
    - {channel: pager, acknowledged: never, resolved: never}
    - {channel: data, object: data/postgres, acknowledged: never, resolved: never}
  proposals: []
