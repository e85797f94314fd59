start:
  - node: node-{1..3}
  - {deployment: erp/billing, replicas: 2, startup: 1m40s}
  - {patch: Deployment/erp/billing, with: {spec: {strategy: {type: Recreate}}}}
at 30s:
  - {rollout: erp/billing, image: "registry.example.com/billing:2.0"}
end: 3m
expect:
  incidents: []
  pages: []
  proposals: []
