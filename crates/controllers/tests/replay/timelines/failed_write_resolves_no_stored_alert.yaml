# The alert is due to end at about 7m50s, which cannot be stored. The workload is down again by then.
invariants: [pager]
start:
  - node: node-1
  - {deployment: bank/ledger, replicas: 2}
at 1m12s:
  - {unready: bank/ledger, for: 100s}
at 2m45s:
  - {person: bank/ledger, does: acknowledge}
at 6m2s:
  - unready: bank/ledger
at 7m7s:
  - writes: down
at 8m37s:
  - writes: up
end: 9m30s
expect:
  incidents: [{object: bank/ledger}]
  pages:
    - {acknowledged: 2m45s..2m50s, resolved: 8m37s..8m50s}
    - {at: 8m37s..8m50s, acknowledged: never}
  proposals: []
