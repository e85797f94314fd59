# No client fails all of its requests, but the server that two of them need is gone.
start:
  - node: node-1
  - deployment: shop/prices
  - {deployment: "shop/web, shop/app", env: {PRICES_URL: "http://prices:8080"}}
  - {metric: "shop/web, shop/app", success_ratio: 1}
at 1m:
  - {rollout: shop/prices, replicas: 0}
  - {log: "shop/web, shop/app", every: 2s, lines: ["Error: connect ECONNREFUSED prices:8080"]}
  - {metric: "shop/web, shop/app", success_ratio: 0.4}
end: 3m
expect:
  incidents: [{object: shop/prices, cause: ScaledToZero, severity: critical}]
  pages: [{object: shop/prices, at: 1m45s..3m}]
  proposals: [{object: shop/prices, actions: ScaleDeployment}]
