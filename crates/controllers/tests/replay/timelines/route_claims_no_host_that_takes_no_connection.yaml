# A team gives its Ingress the name of an outside host. The clients get no connection to that host.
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
  - {crash: "shop/cart, bank/ledger", lines: ['panic: Get "https://id.example.com/keys": dial tcp 203.0.113.9:443: i/o timeout']}
end: 2m10s
expect:
  incidents: [{object: auth/login}, {object: id.example.com}]
  pages: [{object: auth/login}, {object: id.example.com}]
  proposals: []
