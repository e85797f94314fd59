# The owner resolves the incident while `bank` is down, so Opsdeck reopens it. That is no relapse:
# when the acknowledgement is withdrawn, the pager rings at once, and not after five minutes.
invariants: [pager]
start:
  - node: node-1
  - deployment: data/postgres, bank/ledger
at 5s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
at 15s:
  - {crash: bank/ledger, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 30s:
  - {person: data/postgres, does: resolve, rights: data}
at 50s:
  - {person: data/postgres, does: acknowledge}
at 1m:
  - {person: data/postgres, does: unacknowledge}
end: 1m15s
expect:
  incidents: [{object: data/postgres, resolved: never}]
  pages:
    - {object: data/postgres, at: 5s..15s, acknowledged: 50s..52s, resolved: 1m..1m10s}
    - {object: data/postgres, at: 1m..1m10s, acknowledged: never, resolved: never}
  proposals: []
