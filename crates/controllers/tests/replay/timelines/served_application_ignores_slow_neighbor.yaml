start:
  - {node: "node-{1..3}"}
  - {deployment: shop/x, startup: 3m}
at 1m:
  - {deployment: p/a, startup: 9m}
  - {deployment: p/web}
at 3m:
  - {unready: p/web}
end: 5m
expect:
  incidents:
    - {object: p/web, at: 4m..4m20s}
  pages:
    - {object: p/web, at: 4m..4m20s}
  proposals: []
