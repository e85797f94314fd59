start:
  - node: node-{1..3}
  - {deployment: shop/blue, replicas: 2}
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec: {selector: {app: blue}, ports: [{port: 8080, targetPort: 8080}]}
at 30s:
  - {deployment: shop/green, replicas: 2, startup: 3m}
at 1m:
  - {patch: Service/shop/web, with: {spec: {selector: {app: green}}}}
end: 3m10s
expect:
  incidents:
    - {object: shop/green, severity: critical}
  pages:
    - {object: shop/green, at: 2m30s..3m, text: Service shop/web was switched}
  proposals: []
