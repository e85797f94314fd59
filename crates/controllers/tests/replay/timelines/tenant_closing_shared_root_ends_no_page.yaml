# The owner of the database resolves its incident while `bank` is still down.
invariants: [pager, bank]
start:
  - node: node-1
  - deployment: data/postgres, bank/ledger
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: bank}
      spec:
        channels: [{name: bank, type: pagerduty, config: {base_url: $RECEIVER/bank, routing_key: b}}]
        rules: [{name: bank, severities: [critical], channels: [bank]}]
at 5s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 15s:
  - {crash: bank/ledger, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 50s:
  - {person: data/postgres, does: resolve, rights: data}
end: 1m30s
expect:
  incidents: [{object: data/postgres, resolved: never}]
  pages:
    - {channel: pager, object: data/postgres, at: 5s..15s, acknowledged: never, resolved: never}
    - {channel: bank, at: 15s..45s, acknowledged: never, resolved: never}
  proposals: []
