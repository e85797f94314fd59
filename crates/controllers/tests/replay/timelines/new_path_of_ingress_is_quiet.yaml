# A new application gets a path that has never served.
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
  - apply:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: green, namespace: shop}
      spec:
        rules:
          - host: shop.example.com
            http:
              paths:
                - path: /beta
                  pathType: Prefix
                  backend: {service: {name: green, port: {number: 8080}}}
end: 3m50s
expect:
  incidents: []
  pages: []
  proposals: []
