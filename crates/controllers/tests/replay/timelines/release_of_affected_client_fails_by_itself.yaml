# The client belongs to the outage, and then gets a release that fails for another reason.
start:
  - node: node-1
  - {deployment: data/mongodb, image: "mongo:8.0"}
  - {deployment: games/inventory, env: {DB_URL: "mongodb://mongodb.data:8080"}}
at 30s:
  - {crash: data/mongodb, reason: OOMKilled, exit: 137}
  - {crash: games/inventory, lines: ["MongoNetworkError: connect ECONNREFUSED mongodb.data:8080"]}
at 1m30s:
  - {rollout: games/inventory, image: registry.example.com/inventory:2.0}
  - {crash: games/inventory, revision: 2, lines: ["Error: Cannot find module './jobs/expire'"]}
end: 3m
expect:
  incidents: [{object: data/mongodb}, {object: games/inventory, at: 1m30s..3m}]
  pages: [{object: data/mongodb}, {object: games/inventory}]
  proposals: [{object: games/inventory, actions: RevertField}]
