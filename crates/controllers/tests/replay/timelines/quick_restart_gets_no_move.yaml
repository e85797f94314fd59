# Without a drain, an equal pod does not get the four minutes of a move.
start:
  - node: node-{1..3}
  - {deployment: erp/wiki, startup: 3m}
at 30s:
  - {rollout: erp/wiki, replicas: 0}
at 40s:
  - {rollout: erp/wiki, replicas: 1}
end: 2m50s
expect:
  incidents:
    - {object: erp/wiki, severity: critical}
  pages:
    - {object: erp/wiki, at: 2m..2m40s}
  proposals: []
