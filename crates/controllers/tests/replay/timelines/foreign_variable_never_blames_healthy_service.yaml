# Two workloads of one team call a wrong port of the bank's healthy Service. The incidents are
# theirs, and the bank gets none.
start:
  - {node: "node-{1..3}"}
  - {deployment: bank/web, replicas: 2}
  - {patch: Service/bank/web, with: {spec: {ports: [{port: 80, targetPort: 8080, protocol: TCP}]}}}
  - log: bank/web
    every: 1s
    lines: ['{"method":"GET","path":"/items","status":200,"duration_ms":12}']
  - {deployment: "games/store, games/lobby", replicas: 2}
at 1m:
  - {rollout: "games/store, games/lobby", env: {PAY_URL: "http://web.bank.svc:9999"}}
  - crash: games/store
    revision: 2
    lines:
      - 'Get "http://web.bank.svc:9999/pay": dial tcp 10.96.3.9:9999: connect: connection refused'
  - crash: games/lobby
    revision: 2
    lines:
      - "Unhandled exception. System.Net.Http.HttpRequestException: Connection refused (web.bank.svc:9999)"
end: 3m30s
expect:
  incidents:
    - {object: games/store, at: 1m..2m30s}
    - {object: games/lobby, at: 1m..2m30s}
  pages: []
  proposals:
    - {object: games/lobby}
    - {object: games/store}
