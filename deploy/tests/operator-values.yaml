# Values of the ChatCLI operator's chart, for the tests of `opsdeck config convert`.
replicaCount: 3
leaderElect: true
image: {repository: registry.example.com/chatcli-operator, tag: "", pullPolicy: Always}
imagePullSecrets: [{name: registry}]
api: {port: "9443"}
prometheusUrl: http://prometheus.monitoring:9090
clusterName: produção
nodeSelector: &labels {node-role.kubernetes.io/infra: ""}
serviceMonitor: {enabled: true, interval: 1m, labels: *labels}
apiKeys:
  create: true
  entries: [{key: hunter2, role: admin}]
security:
  apiTLS: {certFile: /certs/tls.crt, keyFile: /certs/tls.key}
  allowedResourceTypes: LimitRange
  logScrubPatterns: 'card-\d{4,6},cpf=\S+'
  corsAllowedOrigins:
    - https://a.example.com
    - https://b.example.com
extraVolumes: [{name: certs, secret: {secretName: api-tls}}]
extraVolumeMounts: [{name: certs, mountPath: /certs/}]
extraEnv:
  - {name: CHATCLI_ALLOWED_RESOURCE_TYPES, value: NetworkPolicy}
  - {name: CHATCLI_OPERATOR_APP_VERSION, value: "1.210"}
  - {name: HTTPS_PROXY, valueFrom: {secretKeyRef: {name: proxy, key: url}}}
  - {name: GOMEMLIMIT, value: 200MiB}
networkPolicy:
  apiIngressFrom: []
  metricsIngressFrom: [{namespaceSelector: {}}]
  egressExtraPorts: [{port: 2525, protocol: TCP}]
