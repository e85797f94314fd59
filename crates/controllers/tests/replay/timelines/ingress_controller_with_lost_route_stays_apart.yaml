# The controller answers 503 for the route, which is a large part of its requests.
start:
  - node: node-1
  - deployment: auth/login, edge/traefik
  - {metric: edge/traefik, success_ratio: 1}
  - apply:
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: login, namespace: auth}
      spec:
        rules:
          - host: id.example.com
            http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: login, port: {number: 8080}}}}]}
at 2m:
  - {crash: auth/login, reason: OOMKilled, exit: 137}
  - {metric: edge/traefik, success_ratio: 0.05}
end: 4m30s
expect:
  incidents: [{object: auth/login}, {object: edge/traefik}]
  pages: [{object: auth/login}, {object: edge/traefik}]
  proposals: []
