# A zone loses power. For 50 seconds, its pods are ready, and only their clients show the failure.
start:
  - {node: "a-{1..3}", zone: eu-west-1a}
  - {node: "b-{1..3}", zone: eu-west-1b}
  - {deployment: "team-{1..4}/cache", nodes: "b-{1..3}", image: "redis:7.4"}
  - {deployment: "team-{1..4}/api", nodes: "a-{1..3}", env: {REDIS_URL: "redis://cache:8080"}}
  - {log: "team-{1..4}/api", every: 1s, lines: ['10.0.0.9 - - "GET /cart HTTP/1.1" 200 612']}
at 1m:
  - {unreachable: "b-{1..3}"}
  - log: "team-{1..4}/api"
    every: 1s
    instead: true
    lines: ["ERROR dial tcp cache:8080: connect: connection refused", '10.0.0.9 - - "GET /cart HTTP/1.1" 500 61']
at 1m50s:
  - {not-ready: "b-{1..3}"}
end: 3m
expect:
  incidents:
    - {kind: Zone, object: eu-west-1b}
  pages:
    - {object: eu-west-1b, at: 1m50s..2m30s}
  proposals: []
