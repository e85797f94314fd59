# One release changes a service and its caller. After the rollback of the service, the caller fails
# all its requests, and not only two of five.
start:
  - node: node-1
  - deployment: shop/orders
  - {deployment: shop/cart, env: {ORDERS_URL: "http://orders:8080"}}
  - {log: "shop/orders, shop/cart", every: 1s, lines: ['"GET /orders HTTP/1.1" 200 12']}
at 2m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - log: shop/orders
    revision: 2
    every: 1s
    lines:
      - '"GET /orders HTTP/1.1" 200 12'
      - '"GET /orders HTTP/1.1" 200 12'
      - "KeyError: 'price'"
      - '"GET /orders HTTP/1.1" 500 12'
      - '"GET /orders HTTP/1.1" 500 12'
  - log: shop/cart
    every: 1s
    lines:
      - '"GET /orders HTTP/1.1" 200 12'
      - '"GET /orders HTTP/1.1" 200 12'
      - "ERROR request to http://orders:8080/v2/orders failed"
      - '"GET /orders HTTP/1.1" 502 12'
      - '"GET /orders HTTP/1.1" 502 12'
at 4m:
  - approve: shop/orders
at 4m5s:
  - log: shop/cart
    every: 1s
    instead: true
    lines:
      - "ERROR request to http://orders:8080/v2/orders failed"
      - '"GET /orders HTTP/1.1" 502 12'
      - '"GET /orders HTTP/1.1" 502 12'
end: 5m
expect:
  incidents:
    - {object: shop/orders, resolved: never}
  proposals:
    - {object: shop/orders, state: Failed}
  pages: [{object: shop/orders, at: 4m..4m45s}, {object: shop/orders, text: Fix failed}]
