kind: Ingress
metadata: {name: web, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec:
  ingressClassName: ngnix
  rules: [{http: {paths: [{backend: {service: {name: web, port: {number: 80}}}, path: /, pathType: Prefix}]}}]
status: {}
---
kind: IngressClass
metadata: {name: nginx}
spec: {controller: k8s.io/ingress-nginx}
---
kind: Service
metadata: {name: web, namespace: shop}
spec: {ports: [{name: http, port: 80}]}
