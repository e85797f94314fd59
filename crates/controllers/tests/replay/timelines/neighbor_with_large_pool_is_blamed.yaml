# reports got a huge pool, and holds all connections of MySQL. checkout is the victim.
# Set back the change of reports.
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
- deployment: prod/checkout
  replicas: 2
  env: {DB_HOST: 'mysql:3306'}
- deployment: prod/reports
  replicas: 2
  env: {SPRING_DATASOURCE_URL: 'jdbc:mysql://mysql:3306/shop', SPRING_DATASOURCE_HIKARI_MAXIMUMPOOLSIZE: '5'}
- {deployment: prod/blog, replicas: 1}
- log: prod/checkout, prod/reports
  every: 1s
  lines: ['{"level":"info","method":"POST","path":"/v1/items","status":200,"duration_ms":14}']
at 3m:
- rollout: prod/reports
  env: {SPRING_DATASOURCE_HIKARI_MAXIMUMPOOLSIZE: '75'}
at 3m12s:
- {rollout: prod/blog, image: 'registry.example.com/blog:1.1'}
at 3m20s:
- log: prod/checkout
  every: 1s
  instead: true
  lines: ['PHP Fatal error:  Uncaught PDOException: SQLSTATE[HY000] [1040] Too many connections in /app/src/Db.php:27', '{"level":"info","method":"POST","path":"/v1/items","status":500,"duration_ms":14}']
end: 7m
expect:
  incidents:
  - {object: 'prod/checkout, prod/mysql, prod/reports', at: 3m..6m, text: reports}
  proposals:
  - {object: prod/reports, state: WaitingForApproval}
  pages:
  - {object: 'prod/checkout, prod/mysql, prod/reports'}
