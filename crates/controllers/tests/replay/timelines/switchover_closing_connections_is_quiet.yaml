# A worker has the address in a Secret, and exits when its connection is closed.
start:
  - node: node-1
  - {deployment: "data/db-a, data/db-b", image: "postgres:16"}
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: primary, namespace: data}
      spec: {selector: {app: db-a}, ports: [{port: 5432, targetPort: 8080}]}
  - {delete: "Service/data/db-a, Service/data/db-b"}
  - {deployment: shop/api, env: {DB_HOST: primary.data.svc}}
  - deployment: shop/worker
at 40s:
  - {unready: data/db-a, for: 30s}
at 42s:
  - {crash: shop/worker, for: 10s, lines: ["FATAL: the connection was terminated by an administrator"]}
at 55s:
  - {patch: Service/data/primary, with: {spec: {selector: {app: db-b}}}}
end: 3m
expect:
  incidents: []
  pages: []
  proposals: []
