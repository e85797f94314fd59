# A backfill Job holds row locks in MySQL, so the writes of bookings time out.
# Name the Job. Change neither bookings nor mysql. Suspending the Job needs a person.
mode: auto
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
- deployment: prod/bookings
  replicas: 2
  env: {DATABASE_URL: 'mysql2://mysql:3306/app'}
- log: prod/bookings
  every: 1s
  lines: ['Completed 201 Created in 18ms (Views: 0.4ms | ActiveRecord: 6.1ms | Allocations: 4120)']
at 3m:
- apply:
    apiVersion: batch/v1
    kind: Job
    metadata: {name: backfill-currency, namespace: prod, uid: uid-backfill-currency, creationTimestamp: '2026-09-23T12:03:00Z'}
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          - name: run
            image: registry.example.com/tools:1.0
            env:
            - {name: DATABASE_URL, value: 'mysql2://mysql:3306/app'}
    status: {active: 1, ready: 1, startTime: '2026-09-23T12:03:00Z'}
- apply:
    apiVersion: v1
    kind: Pod
    metadata:
      name: backfill-currency-q8x2m
      namespace: prod
      creationTimestamp: '2026-09-23T12:03:00Z'
      labels: {job-name: backfill-currency, batch.kubernetes.io/job-name: backfill-currency}
      ownerReferences:
      - {apiVersion: batch/v1, kind: Job, name: backfill-currency, uid: uid-backfill-currency, controller: true}
    spec:
      restartPolicy: Never
      containers:
      - name: run
        image: registry.example.com/tools:1.0
        env:
        - {name: DATABASE_URL, value: 'mysql2://mysql:3306/app'}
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
at 3m25s:
- log: prod/bookings
  every: 1s
  instead: true
  lines: ['Completed 500 Internal Server Error in 10021ms (ActiveRecord: 10008.2ms | Allocations: 3987)', 'ActiveRecord::LockWaitTimeout (Mysql2::Error::TimeoutError: Lock wait timeout exceeded; try restarting transaction):']
end: 7m
expect:
  incidents:
  - {object: 'prod/bookings, prod/mysql, prod/backfill-currency', at: 3m..6m30s, text: backfill-currency}
  proposals:
  - {object: prod/backfill-currency, actions: SuspendJob, state: WaitingForApproval}
  pages:
  - {object: 'prod/bookings, prod/mysql, prod/backfill-currency'}
