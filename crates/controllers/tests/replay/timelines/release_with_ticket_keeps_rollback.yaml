start:
  - node: node-1
  - {deployment: shop/export, replicas: 2, env: {EXPORT_ENABLED: "true"}}
  - {log: shop/export, every: 1s, lines: [GET /export 200 8.412 ms - 148]}
at 3m:
  - {patch: Deployment/shop/export, with: {metadata: {annotations: {kubernetes.io/change-cause: "Release 2.4, SHOP-204"}}}}
  - {rollout: shop/export, env: {EXPORT_ENABLED: "false"}}
  - {log: shop/export, every: 1s, instead: true, revision: 2, lines: [GET /export 503 1.412 ms - 48]}
end: 5m30s
expect:
  incidents: [{object: shop/export}]
  proposals: [{object: shop/export, state: WaitingForApproval, remarks: "0"}]
  pages: [{object: shop/export}]
