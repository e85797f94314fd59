# The incident of ledger stays open beside the acknowledged database, and stops the notice to `bank`.
# After the repair, the database no longer explains it. The notice rings again only when `bank` takes
# its acknowledgement back, and not when it repeats it.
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
  - {crash: bank/ledger, for: 3m, lines: ["panic: assignment to entry in nil map"]}
at 10s:
  - {crash: data/postgres, for: 100s, lines: ["panic: the disk is read-only"]}
at 20s:
  - acknowledge: data
at 30s:
  - {crash: bank/ledger, for: 155s, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 2m:
  - {person: bank/ledger, does: acknowledge, rights: bank}
at 3m:
  - {person: bank/ledger, does: acknowledge, rights: bank}
at 3m40s:
  - {person: bank/ledger, does: unacknowledge, rights: bank}
end: 3m50s
expect:
  incidents: [{object: bank/ledger}, {object: data/postgres}]
  pages:
    - {channel: bank, text: Workloads affected, at: 30s..45s, acknowledged: 2m..2m2s, resolved: 3m40s..3m42s}
    - {channel: bank, text: Workloads affected, at: 3m40s..3m42s, acknowledged: never}
    - {object: bank/ledger, at: 5s..10s, acknowledged: 2m..2m2s, count: 2}
    - {object: bank/ledger, at: 3m40s..3m42s, acknowledged: never, count: 2}
    - {channel: pager, object: data/postgres, count: 2}
  proposals: []
