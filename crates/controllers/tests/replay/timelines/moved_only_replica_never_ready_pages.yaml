# A drain moves an only replica that needs three minutes to start. It never becomes ready, and its
# four minutes run out.
start:
  - {node: "node-{1..3}"}
  - {deployment: erp/wiki, nodes: node-1, startup: 3m}
at 1m:
  - {drain: node-1}
  - {unready: erp/wiki}
end: 6m20s
expect:
  incidents:
    - {object: erp/wiki, at: 4m..5m40s}
  pages:
    - {object: erp/wiki, at: 4m..5m40s}
  proposals: []
