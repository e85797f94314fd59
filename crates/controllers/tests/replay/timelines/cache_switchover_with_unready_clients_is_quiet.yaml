# The Service follows the primary 27 seconds after the old one has stopped. Its clients fail their
# probes meanwhile, and one of them is in a release.
start:
  - {node: "pool-a-{1..3}"}
  - {deployment: "kv/valkey-a, kv/valkey-b", image: "valkey/valkey:8.0", startup: 40s}
  - apply:
      apiVersion: v1
      kind: Service
      metadata: {name: sessions, namespace: kv}
      spec: {selector: {app: valkey-a}, ports: [{port: 6379, targetPort: 8080}]}
  - {delete: "Service/kv/valkey-a, Service/kv/valkey-b"}
  - deployment: "sso/login, forum/threads, forum/inbox"
    replicas: 2
    env: {REDIS_HOST: sessions.kv.svc.cluster.local, REDIS_PORT: "6379"}
at 20s:
  - {rollout: forum/inbox, image: "ghcr.io/acme/inbox:5"}
at 40s:
  - {patch: Deployment/kv/valkey-a, with: {spec: {strategy: {type: Recreate}}}}
  - {rollout: kv/valkey-a, image: "valkey/valkey:8.1"}
  - {unready: "sso/login, forum/threads, forum/inbox", for: 28s}
  - log: "sso/login, forum/threads, forum/inbox"
    for: 27s
    every: 2s
    lines: ["[ioredis] Unhandled error event: Error: connect ECONNREFUSED sessions.kv.svc.cluster.local:6379"]
at 1m7s:
  - {patch: Service/kv/sessions, with: {spec: {selector: {app: valkey-b}}}}
end: 3m
expect:
  incidents: []
  pages: []
  proposals: []
