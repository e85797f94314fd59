start:
  - node: node-1
  - {deployment: shop/checkout, replicas: 2}
at 2m:
  - {crash: shop/checkout, lines: ["panic: assignment to entry in nil map"]}
end: 5m
expect:
  incidents:
    - {object: shop/checkout, cause: ApplicationCrash, severity: critical, resolved: never}
  pages:
    - {object: shop/checkout, at: 2m..2m10s, text: nil map, resolved: never}
  proposals: []
