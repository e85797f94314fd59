# The Service never gets to the standby.
start:
  - node: node-1
  - {deployment: "shop/mysql-{1..2}", image: "mysql:8.4"}
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: primary, namespace: shop}
      spec: {selector: {app: mysql-1}, ports: [{port: 3306, targetPort: 8080}]}
  - {deployment: shop/orders, env: {DB_HOST: primary}}
at 1m:
  - {patch: Service/shop/primary, with: {spec: {selector: {app: none}}}}
  - {log: shop/orders, every: 2s, lines: ["Error: connect ECONNREFUSED primary:3306"]}
end: 3m
expect:
  incidents: [{object: shop/primary, at: 1m30s..1m45s, text: can have become the primary}]
  pages: [{object: shop/primary}]
  proposals: []
