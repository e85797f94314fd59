kind: Ingress
metadata: {name: web, namespace: shop}
spec: {defaultBackend: {service: {name: chekout, port: {number: 80}}}}
---
kind: Service
metadata: {name: checkout, namespace: shop}
spec: {ports: [{port: 80}], selector: {app: checkout}}
---
kind: Log
container: app
namespace: shop
pod: checkout-7d4b-x2x7p
