start:
  - node: node-{1..3}
  - {deployment: shop/blue, replicas: 2}
  - apply:
      apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: shop, namespace: shop}
      spec:
        hostnames: [shop.example.com]
        rules:
          - backendRefs:
              - {name: blue, port: 8080, weight: 100}
at 30s:
  - {deployment: shop/green, replicas: 2, startup: 3m}
  - apply:
      apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: shop, namespace: shop}
      spec:
        hostnames: [shop.example.com]
        rules:
          - backendRefs:
              - {name: blue, port: 8080, weight: 100}
              - {name: green, port: 8080, weight: 0}
at 1m:
  - apply:
      apiVersion: gateway.networking.k8s.io/v1
      kind: HTTPRoute
      metadata: {name: shop, namespace: shop}
      spec:
        hostnames: [shop.example.com]
        rules:
          - backendRefs:
              - {name: blue, port: 8080, weight: 0}
              - {name: green, port: 8080, weight: 100}
end: 3m10s
expect:
  incidents:
    - {object: shop/green, severity: critical}
  pages:
    - {object: shop/green, at: 2m30s..3m, text: HTTPRoute shop/shop was switched}
  proposals: []
