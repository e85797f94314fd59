# The nodes know the registry only by the host of its Ingress.
start:
  - node: node-1
  - deployment: tools/harbor
  - apply:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: harbor, namespace: tools}
      spec:
        rules:
          - host: registry.example.com
            http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: harbor, port: {number: 8080}}}}]}
  - deployment: shop/cart, bank/ledger
at 30s:
  - {crash: tools/harbor, reason: OOMKilled, exit: 137}
at 40s:
  - {rollout: "shop/cart, bank/ledger", image: registry.example.com/app:2.0}
  - {fail-pull: "shop/cart, bank/ledger", message: "unexpected status from HEAD request: 503 Service Unavailable"}
end: 2m
expect:
  incidents: [{object: tools/harbor}]
  pages: [{object: tools/harbor}]
  proposals: []
