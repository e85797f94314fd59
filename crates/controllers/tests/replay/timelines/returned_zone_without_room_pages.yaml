# The nodes return, but they have no room for the pods either.
start:
  - {node: "a-{1..2}", zone: a, labels: {pool: general}}
  - {node: "b-{1..2}", zone: b, labels: {pool: general}}
  - {deployment: "shop/web, bank/web", nodes: "b-{1..2}"}
  - patch: Deployment/shop/web, Deployment/bank/web
    with: {spec: {template: {spec: {nodeSelector: {pool: general}}}}}
at 10s:
  - not-ready: b-{1..2}
  - {patch: "Node/a-{1..2}, Node/b-{1..2}", with: {metadata: {annotations: {replay/refusal: Insufficient cpu}}}}
at 7m:
  - recover: b-{1..2}
end: 10m
expect:
  incidents: [{kind: Zone}, {kind: NodePool, object: general, at: 9m30s..9m45s, resolved: never}]
  pages: [{object: b, at: 10s..1m}, {object: general, at: 9m30s..9m45s}]
  proposals: []
