start:
  - node: node-{1..3}
  - {deployment: erp/wiki, startup: 3m}
at 20s:
  - {rollout: erp/wiki, replicas: 0}
at 2m40s:
  - {rollout: erp/wiki, replicas: 1}
end: 6m
expect:
  incidents: []
  pages: []
  proposals: []
