# A container is killed for its memory once, and then runs again.
start:
  - node: node-1
  - {deployment: shop/api, replicas: 2}
  - patch: Deployment/shop/api
    with:
      spec:
        template:
          spec:
            containers: [{name: app, image: registry.example.com/api:1.0, resources: {limits: {memory: 128Mi}}}]
at 30s:
  - {crash: shop/api, pod: 1, reason: OOMKilled, exit: 137, lines: [], for: 2s}
end: 70s
expect:
  incidents:
    - {object: shop/api}
  proposals: []
  pages: []
