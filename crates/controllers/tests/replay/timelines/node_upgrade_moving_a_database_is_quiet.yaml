# Nodes are replaced in turn. The only replica of a broker moves and starts for 100 seconds, while
# its clients report errors. Teams release, scale and remove applications meanwhile.
start:
  - {node: "old-{1..2}"}
  - {deployment: bus/nats, nodes: old-1, startup: 100s, image: "nats:2.11"}
  - {deployment: "parcel/tracker, parcel/notifier", replicas: 2, startup: 15s, env: {NATS_URL: "nats://nats.bus:8080"}}
  - {deployment: "lab/demo, lab/notebook", nodes: old-2, startup: 45s}
at 10s:
  - {node: "new-{1..2}"}
at 20s:
  - {drain: old-1}
  - {log: "parcel/tracker, parcel/notifier", every: 4s, for: 102s, lines: ["ERROR nats: dial tcp nats.bus:8080: connect: connection refused"]}
at 45s:
  - {delete: Node/old-1}
  - {rollout: parcel/notifier, image: "registry.example.com/notifier:1.1"}
at 1m:
  - {delete: "Deployment/lab/demo, Service/lab/demo"}
  - {rollout: parcel/tracker, replicas: 3}
at 2m10s:
  - {drain: old-2}
at 2m30s:
  - {delete: Node/old-2}
end: 4m
expect:
  incidents: []
  pages: []
  proposals: []
