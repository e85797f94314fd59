# The two stores have the same image, but other data.
start:
  - node: node-1
  - {deployment: "shop/sessions, shop/queue", image: "redis:7.4"}
  - {deployment: shop/orders, env: {REDIS_HOST: sessions}}
at 30s:
  - {patch: Service/shop/sessions, with: {spec: {selector: {app: session}}}}
  - {log: shop/orders, every: 2s, lines: ["Error: connect ECONNREFUSED sessions:8080"]}
end: 2m40s
expect:
  incidents: [{object: shop/sessions}]
  pages: [{object: shop/sessions}]
  proposals: [{object: shop/sessions}]
