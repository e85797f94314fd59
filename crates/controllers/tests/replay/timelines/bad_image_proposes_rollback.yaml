# The old pods still serve, so the chat is told and nobody is paged.
start:
  - node: node-{1..2}
  - {deployment: shop/checkout, replicas: 2}
at 2m:
  - {rollout: shop/checkout, image: registry.example.com/checkout:2.0}
  - {fail-pull: shop/checkout, revision: 2}
end: 5m
expect:
  incidents:
    - {object: shop/checkout, cause: ImageNotFound, severity: medium, at: 2m..2m10s, stage: FixReady}
  proposals:
    - {object: shop/checkout, actions: RollbackDeployment, state: WaitingForApproval}
  pages: []
  verdicts:
    - {object: shop/checkout, state: Failed, text: image not found, at: 2m..2m45s, incident: linked}
  messages:
    - {event: opened, object: shop/checkout, at: 2m..2m10s, text: "checkout:2.0"}
    - {event: approval_waiting, object: shop/checkout, at: 2m..2m10s}
