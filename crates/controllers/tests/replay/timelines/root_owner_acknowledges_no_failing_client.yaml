# ledger joins its database, and gets a new incident because it still fails after the repair. The
# acknowledgement of `data` then covers the database, but not the first alert of ledger.
invariants: [pager]
start:
  - node: node-1
  - {deployment: "bank/ledger, data/postgres", replicas: 2}
at 5s:
  - {rollout: bank/ledger, env: {DB_URL: "http://postgres.data.svc.cluster.local:8080/1"}}
  - {crash: bank/ledger, for: 370s, lines: ["panic: assignment to entry in nil map"]}
at 14s:
  - {crash: data/postgres, for: 40s, lines: ["panic: data postgres has no plan"]}
at 2m35s:
  - {crash: bank/ledger, for: 220s, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 2m55s:
  - {crash: data/postgres, for: 200s, lines: ["panic: the disk is read-only"]}
at 3m20s:
  - {person: data/postgres, does: acknowledge, rights: data}
end: 9m15s
expect:
  incidents:
    - {object: bank/ledger, cause: ApplicationCrash, stage: Resolved}
    - {object: data/postgres}
    - {object: bank/ledger, at: 8m50s..9m10s}
  pages:
    - {object: bank/ledger, at: 5s..10s, acknowledged: never}
    - {object: data/postgres, acknowledged: 8m50s..9m10s}
    - {object: bank/ledger, at: 8m50s..9m10s, acknowledged: never}
  proposals: [{object: bank/ledger, count: 2}]
