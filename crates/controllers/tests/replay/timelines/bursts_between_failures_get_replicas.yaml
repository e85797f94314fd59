# The pod answers only for some seconds after each recovery.
start:
  - node: node-1
  - deployment: rail/fares
  - {log: rail/fares, every: 1s, lines: [&request GET /fares 200 8.412 ms - 148]}
at 120s, 147s, 174s, 201s, 228s, 255s:
  - {log: rail/fares, every: 1s, for: 6s, lines: [*request, *request, *request, *request, *request]}
at 135s, 162s, 189s, 216s, 243s, 270s:
  - unready: rail/fares
    for: 10s
    message: 'Get "http://10.244.1.7:8080/ready": context deadline exceeded (Client.Timeout exceeded while awaiting headers)'
end: 290s
expect:
  incidents: [{object: rail/fares, cause: TrafficOverload}]
  pages: [{object: rail/fares, at: 135s..230s}]
  proposals: [{object: rail/fares, actions: ScaleDeployment, state: WaitingForApproval}]
