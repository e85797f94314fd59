# Twelve commits of one push. Those of one kind fail with the same error. See also cases.yaml.
- service: cart
  summary: "One push: image"
  layouts: [manifest, application]
  title: Release cart 1.9.0
  bad: [[apps/cart/production/app.yaml, 1.4.0, 1.9.0]]
  twist: Shared

- service: checkout
  summary: "One push: image"
  layouts: [manifest, application]
  title: Release checkout 1.9.0
  bad: [[apps/checkout/production/app.yaml, 1.4.0, 1.9.0]]
  twist: Shared

- service: search
  summary: "One push: image"
  layouts: [manifest, application]
  title: Release search 1.9.0
  bad: [[apps/search/production/app.yaml, 1.4.0, 1.9.0]]
  twist: Shared

- service: orders
  summary: "One push: image"
  layouts: [manifest, application]
  title: Release orders 1.9.0
  bad: [[apps/orders/production/app.yaml, 1.4.0, 1.9.0]]
  twist: Shared

- service: ratings
  summary: "One push: image"
  layouts: [manifest, application]
  title: Release ratings 1.9.0
  bad: [[apps/ratings/production/app.yaml, 1.4.0, 1.9.0]]
  twist: Shared

- service: reviews
  summary: "One push: image"
  layouts: [manifest, application]
  title: Release reviews 1.9.0
  bad: [[apps/reviews/production/app.yaml, 1.4.0, 1.9.0]]
  twist: Shared

- service: payments
  summary: "One push: memory limit"
  layouts: [overlay, application]
  title: Lower the memory of payments
  bad: [[apps/payments/production/resources.yaml, 256Mi, 16Mi]]
  twist: Shared

- service: shipping
  summary: "One push: memory limit"
  layouts: [overlay, application]
  title: Lower the memory of shipping
  bad: [[apps/shipping/production/resources.yaml, 256Mi, 16Mi]]
  twist: Shared

- service: catalog
  summary: "One push: memory limit"
  layouts: [overlay, application]
  title: Lower the memory of catalog
  bad: [[apps/catalog/production/resources.yaml, 256Mi, 16Mi]]
  twist: Shared

- service: invoices
  summary: "One push: ConfigMap"
  layouts: [chart, helm-application]
  title: Let invoices choose its threads
  bad: [[charts/invoices/values-production.yaml, "config:\n", "config:\n  THREADS: auto\n"]]
  twist: Shared

- service: accounts
  summary: "One push: plain ConfigMap"
  layouts: [manifest, application]
  title: Let accounts choose its threads
  bad: [[apps/accounts/production/app.yaml, '"4"', auto]]
  twist: LateRestart

- service: profile
  summary: "One push: ConfigMap"
  layouts: [chart, helm-application]
  title: Let profile choose its threads
  bad: [[charts/profile/values-production.yaml, "config:\n", "config:\n  THREADS: auto\n"]]
  twist: Shared
