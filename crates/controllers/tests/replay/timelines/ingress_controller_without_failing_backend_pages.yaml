# The twin of ingress_controller_with_lost_route_stays_apart.
# An old outage of a backend explains nothing.
start:
  - node: node-1
  - deployment: auth/login, edge/traefik
  - {crash: auth/login, reason: OOMKilled, exit: 137}
  - {metric: edge/traefik, success_ratio: 1}
at 2m:
  - {metric: edge/traefik, success_ratio: 0.05}
end: 3m30s
expect:
  incidents: [{object: auth/login}, {object: edge/traefik, severity: critical}]
  pages: [{at: 0s..2m}, {object: edge/traefik, at: 2m..3m30s}]
  proposals: []
