# A person resolves the incident of a workload that stays down. Its database then becomes the cause.
start:
  - node: node-1
  - deployment: data/postgres
  - {deployment: bank/ledger, replicas: 2}
at 5s:
  - {crash: bank/ledger, lines: ["panic: assignment to entry in nil map"]}
at 1m20s:
  - {crash: bank/ledger, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
  - {person: bank/ledger, does: resolve}
at 1m40s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
end: 3m
expect:
  incidents: [{object: bank/ledger, resolved: 1m20s}, {object: data/postgres, resolved: never}]
  pages:
    - {object: bank/ledger, resolved: 1m20s}
    - {object: data/postgres, at: 1m40s..1m50s}
  proposals: []
