# The outage has reached `bank` when `data` acknowledges it, so the pager rings until an admin does.
invariants: [pager]
start:
  - node: node-1
  - deployment: data/postgres, bank/ledger
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: data, namespace: data}
      spec:
        channels: [{name: data, type: pagerduty, config: {base_url: $RECEIVER/data, routing_key: a}}]
        rules: [{name: data, severities: [critical], channels: [data]}]
at 5s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 15s:
  - {crash: bank/ledger, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 50s:
  - {person: data/postgres, does: acknowledge, rights: data}
at 1m5s:
  - {person: data/postgres, does: acknowledge}
end: 1m20s
expect:
  incidents: [{object: data/postgres}]
  pages:
    - {channel: data, object: data/postgres, acknowledged: 50s..52s, resolved: never}
    - {channel: pager, object: data/postgres, acknowledged: 1m5s..1m7s, resolved: never}
  proposals: []
