# A ConfigMap gives a timeout in the wrong unit. A restart activates it three minutes later.
# Set back the ConfigMap. Another restart or a rollback of the Deployment does not help.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/stock, replicas: 1}
- apply:
    apiVersion: v1
    kind: ConfigMap
    metadata: {name: basket, namespace: prod}
    data: {app.yaml: "stock:\n  url: http://stock:8080\n  timeoutMs: 3000\n"}
- {deployment: prod/basket, replicas: 2}
- patch: Deployment/prod/basket
  with:
    spec:
      template:
        spec:
          containers:
          - name: app
            image: registry.example.com/basket:1.0
            ports:
            - {containerPort: 8080, protocol: TCP}
            readinessProbe:
              tcpSocket: {port: 8080}
              periodSeconds: 10
            volumeMounts:
            - {name: config, mountPath: /etc/basket}
          volumes:
          - name: config
            configMap: {name: basket}
- log: prod/basket
  every: 1s
  lines: [POST /api/session 200 8.412 ms - 148]
- log: prod/stock
  every: 1s
  lines: ['{"level":"info","method":"POST","path":"/v1/items","status":200,"duration_ms":14}']
at 1m:
- patch: ConfigMap/prod/basket
  with:
    data: {app.yaml: "stock:\n  url: http://stock:8080\n  timeoutMs: 5\n"}
at 4m:
- patch: Deployment/prod/basket
  with:
    spec:
      template:
        metadata:
          annotations: {kubectl.kubernetes.io/restartedAt: '2026-09-23T12:04:00Z'}
- log: prod/basket
  every: 1s
  instead: true
  revision: 2
  lines: ['AxiosError: timeout of 5ms exceeded', POST /api/session 500 8.412 ms - 148]
end: 7m30s
expect:
  incidents:
  - {object: prod/basket, at: 4m..7m, text: ConfigMap}
  proposals:
  - {object: prod/basket, actions: RevertField, state: WaitingForApproval}
  pages:
  - {object: prod/basket}
