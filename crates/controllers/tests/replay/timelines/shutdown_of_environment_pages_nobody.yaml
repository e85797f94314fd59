# The database of a preview stops half a minute before its client.
start:
  - node: node-1
  - {deployment: trial/db, image: "postgres:16"}
  - {deployment: trial/api, env: {DB_HOST: db}}
at 10s:
  - {rollout: trial/db, replicas: 0}
at 12s:
  - {crash: trial/api, lines: ["Error: connect ECONNREFUSED db:8080"]}
at 40s:
  - {rollout: trial/api, replicas: 0}
end: 1m30s
expect:
  incidents: [{object: trial/db, cause: ScaledToZero, severity: high}]
  pages: []
  proposals: [{object: trial/db, actions: ScaleDeployment}]
