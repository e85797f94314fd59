# Opsdeck learns of the rejection and of the hold together. Only the rejection still counts when the
# hold is gone.
start:
  - node: node-1
  - deployment: shop/api
at 10s:
  - {rollout: shop/api, env: {PLAN: gold}}
  - {crash: shop/api, revision: 2, lines: ["panic: PLAN is invalid"]}
at 25s:
  - writes: down
at 30s:
  - {person: shop/api, does: reject}
  - {patch: Deployment/shop/api, with: {metadata: {annotations: {opsdeck.io/hold: Pinned}}}}
at 35s:
  - writes: up
at 1m30s:
  - {patch: Deployment/shop/api, with: {metadata: {annotations: {opsdeck.io/hold: null}}}}
end: 2m
expect:
  incidents: [{object: shop/api}]
  proposals: [{object: shop/api, actions: RollbackDeployment, state: Rejected}]
  pages: []
