start:
  - node: node-1
  - deployment: shop/orders
  - {deployment: shop/cart, env: {ORDERS_URL: "http://orders:8080"}}
  - {log: "shop/orders, shop/cart", every: 1s, lines: [order stored]}
at 1m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - {log: shop/orders, revision: 2, every: 1s, instead: true, lines: ["KeyError: 'price'"]}
at 2m30s:
  - approve: shop/orders
  - {log: shop/cart, every: 1s, lines: ["ERROR the token was not accepted"]}
end: 3m40s
expect:
  incidents:
    - {object: shop/orders, cause: RequestsFail, resolved: never}
    - {object: shop/cart}
  proposals:
    - {object: shop/orders, state: Failed, text: shop/cart}
  pages:
    - {object: shop/orders}
