# Another fault follows while the alert of the first one is still open.
invariants: [pager]
start:
  - node: node-1
  - {deployment: bank/ledger, replicas: 2}
at 38s:
  - {rollout: bank/ledger, env: {RELEASE: "2"}}
  - {crash: bank/ledger, for: 40s, lines: ["panic: there is no plan"]}
at 1m5s:
  - {person: bank/ledger, does: reject}
at 1m39s:
  - {unready: bank/ledger, for: 100s}
at 7m25s:
  - {crash: bank/ledger, for: 44s, lines: ["panic: the ledger is locked"]}
at 7m55s:
  - {person: bank/ledger, does: acknowledge}
end: 8m30s
expect:
  incidents: [{object: bank/ledger, stage: Resolved}, {object: bank/ledger}]
  pages:
    - {object: bank/ledger, acknowledged: never, resolved: 8m15s..8m25s}
    - {object: bank/ledger, at: 7m20s..7m40s, acknowledged: 7m55s..7m57s}
  proposals: [{object: bank/ledger}]
