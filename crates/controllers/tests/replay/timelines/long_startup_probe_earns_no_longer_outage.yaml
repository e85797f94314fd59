# The probe allows a start of 15 minutes, but the old pods are gone. Others release meanwhile.
start:
  - {node: "pool-a-{1..2}"}
  - {deployment: claims/ledger, replicas: 3, startup: 70s, image: "ghcr.io/acme/ledger:41"}
  - {deployment: "claims/portal, hr/payroll", replicas: 2, startup: 25s}
  - patch: Deployment/claims/ledger
    with:
      spec:
        strategy: {type: Recreate}
        template:
          spec:
            containers:
              - name: app
                image: "ghcr.io/acme/ledger:41"
                ports: [{containerPort: 8080}]
                startupProbe: {httpGet: {path: /q/started, port: 8080}, periodSeconds: 15, failureThreshold: 60}
                readinessProbe: {httpGet: {path: /q/ready, port: 8080}, initialDelaySeconds: 240}
at 10s:
  - {rollout: hr/payroll, image: "ghcr.io/acme/payroll:8"}
at 20s:
  - {rollout: claims/ledger, image: "ghcr.io/acme/ledger:42"}
  - {unready: claims/ledger, revision: 2, message: "dial tcp 10.8.0.4:8080: connect: connection refused"}
  - {log: claims/ledger, revision: 2, every: 10s, lines: ["INFO  [io.acme.Warmup] Loading tariffs, please wait"]}
at 50s:
  - {rollout: claims/portal, replicas: 4}
end: 2m30s
expect:
  incidents:
    - {object: claims/ledger, severity: critical}
  pages:
    - {object: claims/ledger, at: 20s..2m20s}
  proposals:
    - {object: claims/ledger, actions: RollbackDeployment}
