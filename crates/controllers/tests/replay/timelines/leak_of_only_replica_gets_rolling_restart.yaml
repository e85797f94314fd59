# The restart is a rollout, so the new pod starts before the old one ends.
start:
  - node: node-1
  - {deployment: shop/images, replicas: 1}
  - {log: shop/images, every: 1s, lines: [POST /resize 200 8.412 ms - 148]}
at 1m:
  - log: shop/images
    every: 1s
    instead: true
    revision: 1
    lines: ["sqlalchemy.exc.TimeoutError: QueuePool limit of size 5 overflow 10 reached, connection timed out, timeout 30.00", POST /resize 500 8.412 ms - 148]
at 2m30s:
  - approve: shop/images
end: 7m
expect:
  incidents: [{object: shop/images, resolved: 3m..7m}]
  proposals: [{object: shop/images, actions: RestartDeployment, state: Fixed, text: symptom}]
  pages: [{object: shop/images}]
