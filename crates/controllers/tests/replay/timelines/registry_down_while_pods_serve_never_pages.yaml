# Twenty workloads add a replica while the registry is down, and get four different errors. All
# their old pods still serve.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..5}/api", image: "harbor.corp.example/apps/api:1.0", replicas: 3}
  - {deployment: "team-{1..5}/web", image: "harbor.corp.example/apps/web:1.0", replicas: 3}
  - {deployment: "team-{1..5}/worker", image: "harbor.corp.example/apps/worker:1.0", replicas: 3}
  - {deployment: "team-{1..5}/cart", image: "harbor.corp.example/apps/cart:1.0", replicas: 3}
at 1m:
  - fail-pull: "team-{1..5}/api"
    message: 'failed to do request: Head "https://harbor.corp.example/v2/apps/api/manifests/1.0": dial tcp 10.8.0.20:443: i/o timeout'
  - {rollout: "team-{1..5}/api", replicas: 4}
at 1m8s:
  - fail-pull: "team-{1..5}/web"
    message: 'failed to do request: Head "https://harbor.corp.example/v2/apps/web/manifests/1.0": dial tcp 10.8.0.20:443: connect: connection refused'
  - {rollout: "team-{1..5}/web", replicas: 4}
at 1m16s:
  - fail-pull: "team-{1..5}/worker"
    message: 'failed to do request: Head "https://harbor.corp.example/v2/apps/worker/manifests/1.0": net/http: TLS handshake timeout'
  - {rollout: "team-{1..5}/worker", replicas: 4}
at 1m24s:
  - fail-pull: "team-{1..5}/cart"
    message: "unexpected status from HEAD request to https://harbor.corp.example/v2/apps/cart/manifests/1.0: 503 Service Unavailable"
  - {rollout: "team-{1..5}/cart", replicas: 4}
end: 5m
expect:
  incidents:
    - {kind: Registry, object: harbor.corp.example, at: 1m..3m30s}
  pages: []
  proposals: []
