# Only its settings tell which server the second client has lost.
start:
  - node: node-1
  - {deployment: "team-{1..3}/api", env: {NATS_URL: "nats://bus.example.net:4222"}}
at 1m:
  - {crash: team-1/api, lines: ["dial tcp bus.example.net:4222: connect: connection refused"]}
at 1m2s:
  - {crash: team-2/api, lines: ["FATAL nats: no servers available for connection"]}
end: 2m30s
expect:
  incidents: [{kind: Host}]
  pages: [{object: bus.example.net}]
  proposals: []
