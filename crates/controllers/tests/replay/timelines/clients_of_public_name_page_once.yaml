# The clients know a server of the cluster only by the host of its Ingress.
start:
  - node: node-1
  - deployment: auth/login
  - apply:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: login, namespace: auth}
      spec:
        rules:
          - host: id.example.com
            http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: login, port: {number: 8080}}}}]}
  - {deployment: "shop/cart, bank/ledger", env: {ISSUER_URL: "https://id.example.com"}}
at 30s:
  - {crash: auth/login, reason: OOMKilled, exit: 137}
at 40s:
  - {crash: "shop/cart, bank/ledger", lines: ['panic: Get "https://id.example.com/keys": 503 Service Unavailable']}
end: 2m10s
expect:
  incidents: [{object: auth/login}]
  pages: [{object: auth/login}]
  proposals: []
