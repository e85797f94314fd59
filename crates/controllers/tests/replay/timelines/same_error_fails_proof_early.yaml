start:
  - node: node-1
  - deployment: shop/orders
  - {deployment: shop/cart, env: {ORDERS_URL: "http://orders:8080"}}
  - {log: "shop/orders, shop/cart", every: 1s, lines: [order stored]}
at 1m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - {log: shop/orders, every: 1s, instead: true, lines: ["KeyError: 'price'"]}
at 2m30s:
  - approve: shop/orders
end: 3m40s
expect:
  incidents:
    - {object: shop/orders, cause: RequestsFail, resolved: never}
  proposals:
    - {object: shop/orders, state: Failed, text: the same error}
  pages:
    - {object: shop/orders, at: 2m..2m10s, resolved: never}
    - {object: shop/orders, text: Fix failed, resolved: never}
