# ledger got the password of staging. MySQL has not changed.
# Set back the change of ledger.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/mysql, replicas: 1}
- patch: Deployment/prod/mysql
  with:
    spec:
      template:
        spec:
          containers:
          - name: app
            image: mysql:8.4
            ports:
            - {containerPort: 3306, protocol: TCP}
            readinessProbe:
              tcpSocket: {port: 3306}
              periodSeconds: 10
- patch: Service/prod/mysql
  with:
    spec:
      ports:
      - {port: 3306, targetPort: 3306, protocol: TCP}
- deployment: prod/ledger
  replicas: 2
  env: {DB_HOST: 'mysql:3306', DB_PASSWORD: example-prod}
- log: prod/ledger
  every: 1s
  lines: ['[GIN] 2026/09/23 - 12:00:00 | 200 |    4.312871ms |     10.244.2.31 | POST     "/v1/events"']
at 3m:
- rollout: prod/ledger
  env: {DB_PASSWORD: example-staging}
- patch: Deployment/prod/ledger
  with:
    metadata:
      annotations: {kubernetes.io/change-cause: rotate database credentials}
- log: prod/ledger
  every: 1s
  instead: true
  revision: 2
  lines: ['Error #01: Error 1045 (28000): Access denied for user ''ledger''@''10.244.1.9'' (using password: YES)', '[GIN] 2026/09/23 - 12:00:00 | 500 |    4.312871ms |     10.244.2.31 | POST     "/v1/events"']
at 6m:
- {approve: prod/ledger}
end: 11m
expect:
  incidents:
  - {object: prod/ledger, at: 3m..6m, resolved: 6m..11m}
  proposals:
  - {object: prod/ledger, state: Fixed}
  pages:
  - {object: prod/ledger}
