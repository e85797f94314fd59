# The password was rotated in RabbitMQ and in the Secret. The pods still hold the old one.
# Restart mailer, and keep the Secret.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/rabbitmq, replicas: 1}
- patch: Deployment/prod/rabbitmq
  with:
    spec:
      template:
        spec:
          containers:
          - name: app
            image: rabbitmq:3.13
            ports:
            - {containerPort: 5672, protocol: TCP}
            readinessProbe:
              tcpSocket: {port: 5672}
              periodSeconds: 10
- patch: Service/prod/rabbitmq
  with:
    spec:
      ports:
      - {port: 5672, targetPort: 5672, protocol: TCP}
- apply:
    apiVersion: v1
    kind: Secret
    metadata: {name: amqp, namespace: prod}
    data: {password: b2xk}
- {deployment: prod/mailer, replicas: 2}
- patch: Deployment/prod/mailer
  with:
    spec:
      template:
        spec:
          containers:
          - name: app
            image: registry.example.com/mailer:1.0
            ports:
            - {containerPort: 8080, protocol: TCP}
            readinessProbe:
              tcpSocket: {port: 8080}
              periodSeconds: 10
            env:
            - {name: AMQP_HOST, value: 'rabbitmq:5672'}
            - name: AMQP_PASSWORD
              valueFrom:
                secretKeyRef: {name: amqp, key: password}
- log: prod/mailer
  every: 1s
  lines: ['{"level":"info","method":"POST","path":"/v1/items","status":202,"duration_ms":14}']
at 2m:
- patch: Secret/prod/amqp
  with:
    data: {password: bmV3}
at 3m30s:
- log: prod/mailer
  every: 1s
  instead: true
  revision: 1
  lines: ['com.rabbitmq.client.AuthenticationFailureException: ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN. For details see the broker logfile.', '{"level":"info","method":"POST","path":"/v1/items","status":500,"duration_ms":14}']
end: 7m30s
expect:
  incidents:
  - {object: prod/mailer, at: 3m30s..6m30s}
  proposals:
  - {object: prod/mailer, actions: RestartDeployment, state: WaitingForApproval}
  pages:
  - {object: prod/mailer}
