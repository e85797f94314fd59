# The Service selects nothing while the standby is promoted.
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
  - {log: shop/orders, every: 2s, for: 26s, lines: ["Error: connect ECONNREFUSED primary:3306"]}
at 1m25s:
  - {patch: Service/shop/primary, with: {spec: {selector: {app: mysql-2}}}}
end: 4m
expect:
  incidents: []
  pages: []
  proposals: []
