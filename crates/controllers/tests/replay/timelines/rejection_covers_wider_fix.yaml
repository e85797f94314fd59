# The earlier revision has the rejected value too, so it is not proposed next.
start:
  - node: node-1
  - {deployment: shop/api, env: {POOL_SIZE: "10"}}
at 30s:
  - {rollout: shop/api, image: registry.example.com/api:2.0, env: {POOL_SIZE: "many"}}
  - {crash: shop/api, revision: 2, lines: ["panic: POOL_SIZE is invalid"]}
at 90s:
  - {person: shop/api, does: reject}
at 2m:
  - {restart: opsdeck, journal: true}
end: 4m
expect:
  incidents:
    - {object: shop/api}
  proposals:
    - {object: shop/api, actions: RevertField, state: Rejected, text: "Rejected by on-call: “Seen”"}
  pages: []
  messages:
    - {event: opened}
    - {event: commented, text: "Seen"}
    - {event: approval_waiting}
