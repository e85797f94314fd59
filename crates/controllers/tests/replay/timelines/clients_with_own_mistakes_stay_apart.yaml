# Three teams break their own connection to one host, each in another way. A fourth still uses it.
start:
  - {node: "pool-a-{1..2}"}
  - deployment: "rent/contracts, rent/viewings, gym/members, zoo/tickets"
    env: {MONGO_HOST: docs.db.example.org, MONGO_PORT: "27017", MONGO_TLS: "true", MONGO_USER: service}
  - patch: "Deployment/rent/contracts, Deployment/gym/members, Deployment/zoo/tickets"
    with: {spec: {strategy: {type: Recreate}}}
at 15s:
  - {rollout: rent/contracts, env: {MONGO_PORT: "27071"}}
  - {crash: rent/contracts, revision: 2, lines: ["MongoServerSelectionError: connect ECONNREFUSED docs.db.example.org:27071"]}
at 30s:
  - {rollout: gym/members, env: {MONGO_TLS: "false"}}
  - {crash: gym/members, revision: 2, lines: ["pymongo.errors.ServerSelectionTimeoutError: docs.db.example.org:27017: [Errno 104] Connection reset by peer"]}
at 40s:
  - {rollout: zoo/tickets, image: "registry.example.com/tickets:9.0"}
  - {crash: zoo/tickets, revision: 2, lines: ["server selection error: dial tcp docs.db.example.org:27017: i/o timeout"]}
end: 1m40s
expect:
  incidents:
    - {object: "rent/contracts, gym/members, zoo/tickets", count: 3, resolved: never}
  pages:
    - {object: "rent/contracts, gym/members, zoo/tickets", count: 3}
  proposals:
    - {object: "rent/contracts, gym/members, zoo/tickets", count: 3, state: WaitingForApproval}
