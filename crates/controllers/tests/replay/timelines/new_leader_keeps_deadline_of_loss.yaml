# The new process has never seen the Service work, while its only pod starts after a release.
start:
  - {node: node-1}
  - {deployment: claims/ledger, startup: 4m}
  - {patch: Deployment/claims/ledger, with: {spec: {strategy: {type: Recreate}}}}
at 10s:
  - {rollout: claims/ledger, image: "ghcr.io/acme/ledger:42"}
at 30s:
  - {restart: opsdeck}
end: 2m15s
expect:
  incidents:
    - {object: claims/ledger, severity: critical}
  pages:
    - {object: claims/ledger, at: 30s..2m10s}
  proposals:
    - {object: claims/ledger, actions: RollbackDeployment}
