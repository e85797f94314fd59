# The earlier starts have taken 170 seconds, and the new release never becomes ready.
start:
  - node: node-{1..3}
  - {deployment: erp/billing, replicas: 2, startup: 2m50s}
  - {patch: Deployment/erp/billing, with: {spec: {strategy: {type: Recreate}}}}
at 30s:
  - {rollout: erp/billing, image: "registry.example.com/billing:2.0"}
  - {unready: erp/billing, revision: 2}
end: 2m40s
expect:
  incidents:
    - {object: erp/billing, severity: critical}
  pages:
    - {object: erp/billing, at: 2m..2m30s}
  proposals:
    - {object: erp/billing, actions: RollbackDeployment}
