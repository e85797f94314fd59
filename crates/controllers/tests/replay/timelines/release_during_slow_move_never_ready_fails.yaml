# A drain replaces one of three pods that start in 85 seconds. A release begins meanwhile, and its
# pod never listens.
start:
  - {node: "node-{1..4}"}
  - {deployment: shop/search, replicas: 3, startup: 1m25s, nodes: "node-{1..4}"}
at 30s:
  - {drain: node-1}
at 1m35s:
  - {rollout: shop/search, image: "registry.example.com/search:2.0"}
  - unready: shop/search
    revision: 2
    message: 'Get "http://10.244.1.7:8080/healthz": dial tcp 10.244.1.7:8080: connect: connection refused'
end: 7m20s
expect:
  incidents:
    - {object: shop/search, cause: ProbeFailed, at: 4m..7m, stage: FixReady}
  proposals:
    - {object: shop/search, actions: RollbackDeployment, state: WaitingForApproval}
  pages: []
