# The first incident of ledger is acknowledged and joins the database. Ledger recovers while the
# database stays broken, so its next failure is another outage for `bank`.
invariants: [pager, bank]
start:
  - node: node-1
  - {deployment: "bank/ledger, data/postgres", replicas: 2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: bank}
      spec:
        channels: [{name: bank, type: pagerduty, config: {base_url: $RECEIVER/bank, routing_key: b}}]
        rules: [{name: critical, severities: [critical], channels: [bank]}]
at 5s:
  - crash: bank/ledger
    for: 2m
    lines: &refused ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]
at 20s:
  - {person: bank/ledger, does: acknowledge, rights: bank}
at 30s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 20m:
  - {crash: bank/ledger, lines: *refused}
end: 26m
expect:
  incidents: [{object: bank/ledger}, {object: data/postgres, resolved: never}]
  pages:
    - {object: bank/ledger, at: 5s..15s, acknowledged: 20s, count: 2}
    - {channel: pager, object: data/postgres, at: 30s}
    - {channel: bank, text: Workloads affected, at: 20m..20m10s, acknowledged: never}
  proposals: []
