# A dead registry first blocks only added replicas. Then a drain moves an only replica, which cannot
# get its image.
start:
  - {node: "node-{1..3}"}
  - deployment: "team-{1..5}/api"
    image: "harbor.corp.example:5000/apps/api:1.0"
    replicas: 3
    nodes: "node-{1..2}"
  - {deployment: shop/cart, image: "harbor.corp.example:5000/apps/cart:1.0", nodes: node-3}
at 30s:
  - fail-pull: "team-{1..5}/api"
    message: 'failed to do request: Head "https://harbor.corp.example:5000/v2/apps/api/manifests/1.0": dial tcp 10.8.0.20:5000: connect: no route to host'
  - {rollout: "team-{1..5}/api", replicas: 4}
at 2m30s:
  - fail-pull: shop/cart
    message: 'failed to do request: Head "https://harbor.corp.example:5000/v2/apps/cart/manifests/1.0": dial tcp 10.8.0.20:5000: connect: no route to host'
  - {drain: node-3}
end: 7m30s
expect:
  incidents:
    - {kind: Registry, object: harbor.corp.example, at: 30s..2m29s}
  pages:
    - {object: harbor.corp.example, at: 2m30s..7m}
  proposals: []
