# The access log of the controller has the errors of the database's clients.
start:
  - node: node-1
  - {deployment: data/postgres, replicas: 1, image: "postgres:17"}
  - {deployment: data/postgres-standby, replicas: 1, image: "postgres:17"}
  - deployment: edge/traefik
  - {log: edge/traefik, every: 1s, lines: [GET /orders/17 200 2ms, GET /carts/4 200 2ms]}
at 2m:
  - {unready: data/postgres, for: 20s}
  - {log: edge/traefik, every: 1s, instead: true, lines: [GET /orders/17 500 2ms, GET /carts/4 500 2ms]}
at 2m25s:
  - {log: edge/traefik, every: 1s, instead: true, lines: [GET /orders/17 200 2ms, GET /carts/4 200 2ms]}
end: 4m
expect:
  incidents: []
  pages: []
  proposals: []
