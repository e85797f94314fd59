# Two teams deploy tags that were never pushed, while five others pull new images from the same
# registry.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..5}/api", image: "harbor.corp.example/apps/api:1.0", replicas: 2}
  - {deployment: shop/cart, image: "harbor.corp.example/apps/cart:1.0", replicas: 2}
  - {deployment: blog/web, image: "harbor.corp.example/apps/web:1.0", replicas: 2}
at 1m:
  - {rollout: shop/cart, image: "harbor.corp.example/apps/cart:2.O"}
  - {rollout: blog/web, image: "harbor.corp.example/apps/web:lastest"}
  - {fail-pull: "shop/cart, blog/web", revision: 2}
  - {rollout: "team-{1..5}/api", image: "harbor.corp.example/apps/api:1.1"}
end: 3m20s
expect:
  incidents:
    - {object: shop/cart, at: 1m..2m30s}
    - {object: blog/web, at: 1m..2m30s}
  pages: []
  proposals:
    - {actions: RollbackDeployment, count: 2}
