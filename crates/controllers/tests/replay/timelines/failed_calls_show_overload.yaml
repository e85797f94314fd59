# The server stops logging soon after the rise. Only the errors of its caller show the load.
start:
  - node: node-1
  - deployment: rail/fares
  - {deployment: rail/planner, env: {FARES_URL: "http://fares:8080"}}
  - {log: rail/fares, every: 1s, lines: [&request GET /fares 200 8.412 ms - 148]}
at 2m:
  - {log: rail/fares, every: 1s, lines: [*request, *request, *request]}
at 2m8s:
  - {log: rail/fares, every: 1s, instead: true, lines: []}
  - log: rail/planner
    every: 1s
    lines: [&error 'ERROR Get "http://fares:8080/fares": context deadline exceeded', *error, *error, *error, *error, *error]
at 2m25s:
  - unready: rail/fares
    message: 'Get "http://10.244.1.7:8080/ready": context deadline exceeded (Client.Timeout exceeded while awaiting headers)'
end: 4m30s
expect:
  incidents: [{object: rail/fares, cause: TrafficOverload}]
  pages: [{object: rail/fares}]
  proposals: [{object: rail/fares, actions: ScaleDeployment, state: WaitingForApproval}]
