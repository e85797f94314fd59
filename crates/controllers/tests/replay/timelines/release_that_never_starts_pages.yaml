# A release replaces all pods of a program that used to start in 90 seconds. The new pods never
# become ready.
start:
  - {node: "node-{1..3}"}
  - {deployment: erp/billing, replicas: 2, startup: 1m30s}
  - {patch: Deployment/erp/billing, with: {spec: {strategy: {type: Recreate}}}}
at 1m:
  - {rollout: erp/billing, image: "registry.example.com/billing:2.0"}
  - {unready: erp/billing, revision: 2}
  - log: erp/billing
    every: 1s
    revision: 2
    lines: ["INFO 1 --- [main] liquibase.lockservice : Waiting for changelog lock...."]
end: 6m40s
expect:
  incidents:
    - {object: erp/billing, at: 2m30s..6m}
  pages:
    - {object: erp/billing, at: 2m30s..6m}
  proposals: []
