# A new application replaces the Ingress of an address, and has no ready pod.
start:
  - node: node-{1..3}
  - {deployment: shop/blue, replicas: 2}
  - apply:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: blue, namespace: shop}
      spec:
        rules:
          - host: shop.example.com
            http:
              paths:
                - path: /
                  pathType: Prefix
                  backend: {service: {name: blue, port: {number: 8080}}}
at 30s:
  - {deployment: shop/green, replicas: 2, startup: 3m}
  - delete: Ingress/shop/blue
  - apply:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: green, namespace: shop}
      spec:
        rules:
          - host: shop.example.com
            http:
              paths:
                - path: /
                  pathType: Prefix
                  backend: {service: {name: green, port: {number: 8080}}}
end: 2m40s
expect:
  incidents:
    - {object: shop/green, severity: critical}
  pages:
    - {object: shop/green, at: 2m..2m30s, text: switched away from Deployment shop/blue}
  proposals: []
