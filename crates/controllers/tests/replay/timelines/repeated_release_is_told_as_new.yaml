# Release 2.0 is rolled back, and 2.1 repairs it. A stale pipeline then deploys 2.0 again.
start:
  - node: node-1
  - {deployment: catalog/pricing, replicas: 2}
  - {log: catalog/pricing, every: 1s, lines: ['INFO:     10.244.1.17:48212 - "POST /v1/price HTTP/1.1" 200 OK']}
  - {deployment: shop/checkout, env: {PRICING_URL: "http://pricing.catalog.svc.cluster.local:8080"}}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: on-call, namespace: opsdeck}
      spec:
        channels: [{name: shop, type: slack, config: {webhook_url: $RECEIVER/shop}}]
        rules: [{name: shop, channels: [shop], namespaces: [shop]}]
at 1m:
  - {rollout: catalog/pricing, image: "registry.example.com/pricing:2.0"}
  - log: catalog/pricing
    revision: 2
    every: 1s
    instead: true
    lines: ["ERROR KeyError: 'percent'", 'INFO:     10.244.1.17:48212 - "POST /v1/price HTTP/1.1" 500 Internal Server Error']
at 1m5s, 14m50s:
  - log: shop/checkout
    every: 1s
    for: 110s
    lines: ["ERROR GET http://pricing.catalog.svc.cluster.local:8080/v1/price: 500 Internal Server Error"]
at 2m30s:
  - {person: catalog/pricing, does: acknowledge}
at 2m40s:
  - approve: catalog/pricing
at 6m:
  - {rollout: catalog/pricing, image: "registry.example.com/pricing:2.1"}
at 15m:
  - {rollout: catalog/pricing, image: "registry.example.com/pricing:2.0"}
end: 15m40s
expect:
  incidents:
    - {object: catalog/pricing, at: 1m..2m}
    - object: catalog/pricing
      at: 15m..16m
      suspects: "container app: image registry.example.com/pricing:2.1 → registry.example.com/pricing:2.0"
  proposals:
    - {object: catalog/pricing, state: Fixed, text: toRevision=1}
    - {object: catalog/pricing, state: WaitingForApproval, text: toRevision=4}
  pages: []
  messages:
    - {channel: shop, at: 1m..2m, without: Somebody}
    - {channel: shop, at: 2m30s..2m40s, without: Nobody}
    - {channel: shop, at: 4m..6m}
    - {channel: shop, at: 15m..16m, without: "Somebody, INC-20260923-001"}
