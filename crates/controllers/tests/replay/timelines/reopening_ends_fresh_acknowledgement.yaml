# kubectl acknowledges a closed incident, which a person reopens before the next diagnosis.
invariants: [pager]
start:
  - node: node-1
  - {deployment: bank/ledger, replicas: 2}
at 63s:
  - {crash: bank/ledger, for: 250s, lines: ["panic: there is no plan"]}
at 103s:
  - {person: bank/ledger, does: resolve}
at 104s:
  - {acknowledge: bank}
  - {person: bank/ledger, does: reopen}
at 7m:
  - {person: bank/ledger, does: resolve}
end: 30m
