# A Secret changes, the broker restarts and a Job runs. The client reconnects within seconds.
# Report nothing, although the pods are older than their inputs.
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
            volumeMounts:
            - {name: config, mountPath: /etc/mailer}
          volumes:
          - name: config
            secret: {secretName: amqp}
- log: prod/mailer
  every: 1s
  lines: ['{"level":"info","method":"POST","path":"/v1/items","status":202,"duration_ms":14}']
at 2m:
- patch: Secret/prod/amqp
  with:
    data: {password: bmV3}
at 3m:
- patch: Deployment/prod/rabbitmq
  with:
    spec:
      template:
        metadata:
          annotations: {kubectl.kubernetes.io/restartedAt: '2026-09-23T12:03:00Z'}
- apply:
    apiVersion: batch/v1
    kind: Job
    metadata: {name: newsletter, namespace: prod, uid: uid-newsletter, creationTimestamp: '2026-09-23T12:03:00Z'}
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          - name: run
            image: registry.example.com/tools:1.0
            env:
            - {name: AMQP_HOST, value: 'rabbitmq:5672'}
    status: {active: 1, ready: 1, startTime: '2026-09-23T12:03:00Z'}
- apply:
    apiVersion: v1
    kind: Pod
    metadata:
      name: newsletter-q8x2m
      namespace: prod
      creationTimestamp: '2026-09-23T12:03:00Z'
      labels: {job-name: newsletter, batch.kubernetes.io/job-name: newsletter}
      ownerReferences:
      - {apiVersion: batch/v1, kind: Job, name: newsletter, uid: uid-newsletter, controller: true}
    spec:
      restartPolicy: Never
      containers:
      - name: run
        image: registry.example.com/tools:1.0
        env:
        - {name: AMQP_HOST, value: 'rabbitmq:5672'}
      nodeName: node-1
    status:
      phase: Running
      startTime: '2026-09-23T12:03:00Z'
      conditions:
      - {type: Ready, status: 'True', lastTransitionTime: '2026-09-23T12:03:00Z'}
      containerStatuses:
      - name: run
        image: registry.example.com/tools:1.0
        imageID: ''
        ready: true
        restartCount: 0
        state:
          running: {startedAt: '2026-09-23T12:03:00Z'}
at 3m6s:
- log: prod/mailer
  every: 1s
  for: 6s
  lines: ['ERROR pika.adapters.blocking_connection: Unexpected connection close detected: ConnectionClosedByBroker: (320) "CONNECTION_FORCED - broker forced connection closure with reason ''shutdown''"']
end: 8m
expect:
  incidents: []
  proposals: []
  pages: []
