# The twin of stopped_server_of_two_other_teams_pages_once. The client pages its own team.
start:
  - node: node-1
  - deployment: data/broker, shop/cart
at 30s:
  - {rollout: data/broker, replicas: 0}
at 35s:
  - {crash: shop/cart, lines: ["Error: connect ECONNREFUSED broker.data:8080"]}
end: 2m
expect:
  incidents: [{object: data/broker, severity: medium}, {object: shop/cart, severity: critical}]
  pages: [{object: shop/cart, at: 35s..1m30s}]
  proposals: [{object: data/broker}]
