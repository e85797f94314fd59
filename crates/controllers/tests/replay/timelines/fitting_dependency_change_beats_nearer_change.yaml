# MySQL got a tiny packet limit. Seconds later, uploads got a harmless tracing setting.
# Set back the change of mysql, and leave uploads alone.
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
            args: [--max-allowed-packet=64M]
- patch: Service/prod/mysql
  with:
    spec:
      ports:
      - {port: 3306, targetPort: 3306, protocol: TCP}
- deployment: prod/uploads
  replicas: 2
  env: {DB_HOST: 'mysql:3306', OTEL_TRACES_SAMPLER_ARG: '0.1'}
- log: prod/uploads
  every: 1s
  lines: ['{"level":"info","method":"POST","path":"/v1/items","status":201,"duration_ms":14}']
at 3m:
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
            args: [--max-allowed-packet=64K]
at 3m10s:
- rollout: prod/uploads
  env: {OTEL_TRACES_SAMPLER_ARG: '0.2'}
at 3m20s:
- log: prod/uploads
  every: 1s
  instead: true
  lines: ['pymysql.err.OperationalError: (1153, "Got a packet bigger than ''max_allowed_packet'' bytes")', '{"level":"info","method":"POST","path":"/v1/items","status":500,"duration_ms":14}']
end: 7m
expect:
  incidents:
  - {object: 'prod/uploads, prod/mysql', at: 3m..6m}
  proposals:
  - {object: prod/mysql, state: WaitingForApproval}
  pages:
  - {object: 'prod/uploads, prod/mysql'}
