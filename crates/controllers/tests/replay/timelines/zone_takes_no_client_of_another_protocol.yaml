# The twin of zone_takes_no_client_by_its_protocol.
start:
  - {node: "a-{1..2}", zone: east}
  - {node: "b-{1..2}", zone: west}
  - {deployment: mail/rabbitmq, image: "rabbitmq:4.0", nodes: b-1}
  - {deployment: shop/search, nodes: b-2}
  - {deployment: mail/sender, nodes: a-1}
at 30s:
  - not-ready: b-{1..2}
at 1m10s:
  - {crash: mail/sender, lines: ["pymongo.errors.ServerSelectionTimeoutError: Connection refused"]}
end: 2m40s
expect:
  incidents: [{object: west}, {object: mail/sender, at: 1m10s..2m40s}]
  pages: [{object: west}, {object: mail/sender}]
  proposals: []
