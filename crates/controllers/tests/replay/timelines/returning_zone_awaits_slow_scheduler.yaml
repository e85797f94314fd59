# The nodes return over 30 seconds, and the scheduler tries again two minutes after the first one.
# Until then, the pods keep the message from the outage: the other zone has no room, or no volume.
start:
  - {node: "a-{1..3}", zone: a, labels: {pool: general}}
  - {node: "b-{1..3}", zone: b, labels: {pool: general}}
  - {deployment: "shop/web, bank/web, mail/web", startup: 20s, nodes: "b-{1..3}"}
  - patch: Deployment/shop/web, Deployment/bank/web
    with: {spec: {template: {spec: {nodeSelector: {pool: general}}}}}
  - {deployment: shop/search, startup: 45s, nodes: b-1}
  - patch: Deployment/shop/search
    with: {spec: {template: {spec: {nodeSelector: {topology.kubernetes.io/zone: b}}}}}
  - apply:
      apiVersion: v1
      kind: PersistentVolume
      metadata: {name: ledger}
      spec:
        nodeAffinity:
          required:
            nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [b]}]}]
      status: {phase: Bound}
  - apply:
      apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: ledger, namespace: bank}
      spec: {volumeName: ledger}
      status: {phase: Bound}
  - {deployment: bank/ledger, startup: 45s, nodes: b-2}
  - patch: Deployment/bank/ledger
    with: {spec: {template: {spec: {volumes: [{name: data, persistentVolumeClaim: {claimName: ledger}}]}}}}
  - {patch: "Node/a-{1..2}", with: {metadata: {annotations: {replay/refusal: Insufficient cpu}}}}
  - {patch: Node/a-3, with: {metadata: {annotations: {replay/refusal: node(s) had volume node affinity conflict}}}}
at 10s:
  - not-ready: b-{1..3}
  - {patch: Node/a-1, with: {metadata: {annotations: {replay/no-retries: "true"}}}}
at 7m:
  - recover: b-1
at 7m15s:
  - recover: b-2
at 7m30s:
  - recover: b-3
at 9m:
  - {patch: Node/a-1, with: {metadata: {annotations: {replay/no-retries: null}}}}
end: 10m10s
expect:
  incidents: [{kind: Zone, stage: Recovering}]
  pages: [{object: b, at: 10s..1m}]
  proposals: []
