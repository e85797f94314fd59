# Neither a stranger nor an answer in the shared pager stops the pager of `bank`. Its own operator
# stops no other, and can take that back.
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
at 45s:
  - {person: data/postgres, does: acknowledge, rights: mail, commenter: true}
at 50s:
  - {person: data/postgres, does: acknowledge, rights: bank, commenter: true}
at 1m5s:
  - {person: data/postgres, does: unacknowledge, rights: bank}
at 1m20s:
  - {in-pager: data/postgres, does: acknowledge, webhook: true}
end: 1m35s
expect:
  incidents: [{object: data/postgres}]
  pages:
    - {channel: data, acknowledged: 1m20s..1m22s, resolved: never}
    - {channel: pager, acknowledged: 1m20s, resolved: never}
    - {channel: bank, acknowledged: 50s..52s}
    - {channel: bank, at: 1m5s..1m7s, acknowledged: never, resolved: never}
  proposals: []
