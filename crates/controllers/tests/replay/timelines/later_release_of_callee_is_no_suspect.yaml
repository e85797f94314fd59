# The callee of each proxy is released eight seconds after the proxy's first error. In shop, a new
# Secret has broken the proxy itself. In team, nothing else has changed, and the clocks can differ.
start:
  - node: node-1
  - deployment: shop/orders, team/orders
  - {deployment: "shop/proxy, team/proxy", env: {UPSTREAM: "http://orders:8080"}}
  - apply: {apiVersion: v1, kind: Secret, metadata: {namespace: shop, name: proxy}, data: {upstream: YQ==}}
  - patch: Deployment/shop/proxy
    with: {spec: {template: {spec: {volumes: [{name: config, secret: {secretName: proxy}}]}}}}
  - {log: "shop/proxy, team/proxy", every: 2s, lines: [GET /orders/17 200 2ms, GET /carts/4 200 2ms]}
at 1m54s:
  - {patch: Secret/shop/proxy, with: {data: {upstream: Yg==}}}
  - patch: Deployment/shop/proxy
    with: {spec: {template: {metadata: {annotations: {kubectl.kubernetes.io/restartedAt: "2026-09-23T12:01:54Z"}}}}}
at 2m:
  - log: shop/proxy
    every: 2s
    instead: true
    lines: [GET /orders/17 502 2ms, GET /carts/4 502 2ms, "ERROR dial tcp orders:8081: connect: connection refused"]
  - {log: team/proxy, every: 2s, instead: true, lines: [GET /orders/17 502 2ms, GET /carts/4 502 2ms]}
at 2m8s:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - {rollout: team/orders, image: registry.example.com/orders:3.0}
end: 3m
expect:
  incidents:
    - {object: shop/proxy, cause: RequestsFail, text: Undo the change to Secret shop/proxy}
    - {object: team/orders, cause: RequestsFail}
  proposals:
    - {object: team/orders, actions: RollbackDeployment}
  pages:
    - {object: shop/proxy}
    - {object: team/orders}
