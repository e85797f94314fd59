kind: Ingress
metadata: {name: web, namespace: shop}
spec: {tls: [{hosts: [shop.example.com], secretName: web-tls}]}
---
kind: Secret
metadata: {name: api-tls, namespace: shop}
