# Only the ReplicaSets tell that 2.0 was rolled back before.
start:
  - node: node-1
  - {deployment: catalog/pricing, replicas: 2}
  - {log: catalog/pricing, every: 1s, lines: ['INFO:     10.244.1.17:48212 - "POST /v1/price HTTP/1.1" 200 OK']}
at 1m:
  - {rollout: catalog/pricing, image: "registry.example.com/pricing:2.0"}
  - log: catalog/pricing
    revision: 2
    every: 1s
    instead: true
    lines: ["ERROR KeyError: 'percent'", 'INFO:     10.244.1.17:48212 - "POST /v1/price HTTP/1.1" 500 Internal Server Error']
at 2m40s:
  - approve: catalog/pricing
at 6m:
  - {rollout: catalog/pricing, image: "registry.example.com/pricing:2.1"}
at 7m:
  - {restart: opsdeck, journal: false}
at 8m:
  - {rollout: catalog/pricing, image: "registry.example.com/pricing:2.0"}
at 8m50s:
  - {restart: opsdeck, journal: false}
end: 9m40s
expect:
  incidents:
    - object: catalog/pricing
      # The incident has reopened, and keeps the change of its first outage.
      suspects: >-
        container app: image registry.example.com/pricing:2.1 → registry.example.com/pricing:2.0;
        container app: image registry.example.com/pricing:1.0 → registry.example.com/pricing:2.0
  proposals:
    - {object: catalog/pricing, state: Fixed, text: toRevision=1}
    - {object: catalog/pricing, state: WaitingForApproval, text: toRevision=4}
  pages: [{object: catalog/pricing, count: 2}]
