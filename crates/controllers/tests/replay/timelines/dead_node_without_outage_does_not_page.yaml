# The other replica serves. The cordon after the failure is no maintenance.
start:
  - node: node-{1..2}
  - {deployment: shop/checkout, replicas: 2}
at 1m:
  - not-ready: node-1
at 3m:
  - drain: node-1
end: 6m
expect:
  incidents:
    - {object: node-1, severity: high, at: 2m30s..2m40s, resolved: never}
  pages: []
  proposals: []
