# A release fails a third of its requests. Somebody rolls it back by hand, and Opsdeck restarts.
start:
  - node: node-1
  - {deployment: shop/checkout, replicas: 2}
  - {log: shop/checkout, every: 1s, lines: ["GET /orders 200 8 ms", "GET /orders 200 9 ms"]}
at 1m:
  - {rollout: shop/checkout, image: "registry.example.com/checkout:2.0"}
  - log: shop/checkout
    revision: 2
    every: 1s
    lines:
      - "ERROR in app: Exception on /orders [POST]"
      - "Traceback (most recent call last):"
      - '  File "/app/pricing.py", line 42, in discount'
      - "KeyError: 'percent'"
      - POST /orders 500 8 ms
at 2m30s:
  - {rollout: shop/checkout, image: "registry.example.com/checkout:1.0"}
at 3m:
  - restart: opsdeck
end: 8m
expect:
  incidents:
    - object: shop/checkout
      cause: RequestsFail
      certainty: likely
      stage: Resolved
      errors: "KeyError: 'percent' at /app/pricing.py:42"
  pages: []
  proposals:
    - {object: shop/checkout, actions: RollbackDeployment}
