kind: Service
metadata: {name: web, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec: {type: LoadBalancer, ports: [{port: 443}]}
status: {loadBalancer: {}}
