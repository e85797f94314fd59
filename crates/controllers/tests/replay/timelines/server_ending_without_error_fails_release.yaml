# A supervisor ends with 0 when its worker has died.
start:
  - node: node-1
  - deployment: shop/orders
at 1m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
  - {crash: shop/orders, revision: 2, after: 35s, exit: 0, reason: Completed}
end: 2m20s
expect:
  incidents:
    - {object: shop/orders}
  proposals:
    - {object: shop/orders}
  pages:
    - {object: shop/orders}
  verdicts:
    - {object: shop/orders, state: Failed}
