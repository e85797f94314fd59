# Two clients cannot tell a missing answer from an unknown name. All errors outlast the repair.
start:
  - node: node-1
  - {deployment: kube-system/coredns, replicas: 2}
  - deployment: "team-{1..4}/api"
  - {log: "team-{1..4}/api", every: 1s, lines: [GET /items 200 8.412 ms - 148]}
at 2m:
  - {crash: kube-system/coredns, lines: ["panic: assignment to entry in nil map"], for: 50s}
  - log: "team-{1..2}/api"
    every: 1s
    for: 90s
    instead: true
    lines: ["Error: getaddrinfo EAI_AGAIN rates.example.net", GET /items 500 9.112 ms - 14]
  - log: team-3/api
    every: 1s
    for: 90s
    instead: true
    lines: ["java.net.UnknownHostException: maps.example.org", GET /items 500 9.112 ms - 14]
  - log: team-4/api
    every: 1s
    for: 90s
    instead: true
    lines: ["ERROR mail.example.org could not be resolved", GET /items 500 9.112 ms - 14]
end: 5m
expect:
  incidents: [{object: kube-system/coredns}]
  pages: [{object: kube-system/coredns}]
  proposals: []
