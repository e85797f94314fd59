# A drain moves the only replica of a broker, which starts for 100 seconds. Its clients log errors
# meanwhile. One is released before these errors have a level, and one after that.
start:
  - node: node-{1..2}
  - {deployment: bus/nats, nodes: node-1, startup: 100s, image: "nats:2.11"}
  - {deployment: "parcel/notifier, depot/tracker", nodes: node-2, env: {NATS_URL: "nats://nats.bus:8080"}}
at 20s:
  - {drain: node-1}
  - log: parcel/notifier, depot/tracker
    every: 2s
    for: 102s
    lines: ["ERROR nats: dial tcp nats.bus:8080: connect: connection refused"]
at 22s:
  - {rollout: parcel/notifier, image: registry.example.com/notifier:1.1}
at 45s:
  - {rollout: depot/tracker, image: registry.example.com/tracker:1.1}
end: 2m40s
expect:
  incidents: []
  proposals: []
  pages: []
  verdicts:
    - {object: parcel/notifier, state: Watching}
    - {object: depot/tracker, state: Watching}
