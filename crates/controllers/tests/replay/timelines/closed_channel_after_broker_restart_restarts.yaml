# RabbitMQ was restarted and is healthy. orders never opens its channel again.
# Restart orders, and leave the broker alone.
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
- deployment: prod/orders
  replicas: 2
  env: {AMQP_URL: 'amqp://rabbitmq:5672/'}
- log: prod/orders
  every: 1s
  lines: ['[GIN] 2026/09/23 - 12:00:00 | 200 |    4.312871ms |     10.244.2.31 | POST     "/v1/events"']
at 3m:
- patch: Deployment/prod/rabbitmq
  with:
    spec:
      template:
        metadata:
          annotations: {kubectl.kubernetes.io/restartedAt: '2026-09-23T12:03:00Z'}
at 3m7s:
- log: prod/orders
  every: 1s
  instead: true
  revision: 1
  lines: ['Error #01: publish: Exception (504) Reason: "channel/connection is not open"', '[GIN] 2026/09/23 - 12:00:00 | 500 |    4.312871ms |     10.244.2.31 | POST     "/v1/events"']
end: 7m30s
expect:
  incidents:
  - {object: prod/orders, at: 3m..6m}
  proposals:
  - {object: prod/orders, actions: RestartDeployment, state: WaitingForApproval}
  pages:
  - {object: prod/orders}
