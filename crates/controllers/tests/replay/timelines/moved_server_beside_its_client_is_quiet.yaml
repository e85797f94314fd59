# A drain moves the only replicas of brokers and of a database. The errors of the clients in their
# namespaces end when they are ready.
start:
  - node: node-{1..2}
  - {deployment: "parcel/nats, depot/nats", nodes: node-1, startup: 100s, image: "nats:2.11"}
  - {deployment: "parcel/notifier, depot/tracker", nodes: node-2, env: {NATS_URL: "nats://nats:8080"}}
  - {deployment: shop/db, nodes: node-1, startup: 100s, image: "postgres:16"}
  - {deployment: shop/mailer, nodes: node-2, env: {DB_URL: "postgres://db:8080/shop"}}
at 20s:
  - {drain: node-1}
  - log: parcel/notifier, depot/tracker
    every: 2s
    for: 102s
    lines: ["ERROR nats: dial tcp nats:8080: connect: connection refused"]
  - {log: shop/mailer, every: 2s, for: 102s, lines: ["ERROR pq: dial tcp db:8080: connect: connection refused"]}
at 45s:
  - {rollout: depot/tracker, image: registry.example.com/tracker:1.1}
end: 3m
expect:
  incidents: []
  proposals: []
  pages: []
