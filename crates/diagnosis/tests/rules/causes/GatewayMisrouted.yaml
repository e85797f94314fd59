kind: Service
metadata: {name: ts-order-service, namespace: shop}
---
kind: Log
container: nginx
current: |2
  10.0.0.1 - - [01/Jan/2026:11:59:00 +0000] "GET /api/v1/orderservice/order HTTP/1.1" 404 153
  10.0.0.1 - - [01/Jan/2026:11:59:00 +0000] "GET /api/v1/orderservice/order HTTP/1.1" 404 153
  10.0.0.1 - - [01/Jan/2026:11:59:00 +0000] "GET /api/v1/orderservice/order HTTP/1.1" 404 153
  10.0.0.1 - - [01/Jan/2026:11:59:00 +0000] "GET /api/v1/orderservice/order HTTP/1.1" 404 153
  10.0.0.1 - - [01/Jan/2026:11:59:00 +0000] "GET /api/v1/orderservice/order HTTP/1.1" 404 153
namespace: shop
pod: gateway
