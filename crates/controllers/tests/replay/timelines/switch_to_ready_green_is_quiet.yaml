# Only the preview and a backend without weight point to green while it starts.
start:
  - node: node-{1..3}
  - {deployment: shop/blue, replicas: 2}
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec: {selector: {app: blue}, ports: [{port: 8080, targetPort: 8080}]}
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: web-preview, namespace: shop}
      spec: {selector: {app: blue}, ports: [{port: 8080, targetPort: 8080}]}
at 30s:
  - {deployment: shop/green, replicas: 2, startup: 3m}
  - {patch: Service/shop/web-preview, with: {spec: {selector: {app: green}}}}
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
at 3m40s:
  - {patch: Service/shop/web, with: {spec: {selector: {app: green}}}}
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
  - {rollout: shop/blue, replicas: 0}
end: 6m
expect:
  incidents: []
  pages: []
  proposals: []
