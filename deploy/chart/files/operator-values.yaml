# The values of the ChatCLI operator's chart, for the errors of this chart and for
# `opsdeck config convert`.
#
#   to:     the value of this chart. Without it, there is no equivalent.
#   as:     how the value is converted [default: unchanged].
#   shared: this chart has a value of the same name, and does not refuse it.
affinity: {to: affinity, shared: true, note: Change any labels that select the operator's pods.}
alertTransport: {note: "Opsdeck uses the stream, and polls if the server has none."}
api.port: {to: service.port}
apiKeys.create: {note: "Store the keys in a Secret, and name it in apiKeys.existingSecret."}
apiKeys.entries: {note: "Store the keys in a Secret, and name it in apiKeys.existingSecret."}
clusterName: {to: clusterName, shared: true, note: It names the cluster in pages and alerts. Replace its tier with an ApprovalPolicy.}
crdUpgrade: {note: "With crds.install, every upgrade updates the definitions."}
decisionEngine: {note: remediation.mode and ApprovalPolicies decide which fixes need a person.}
extraEnv: {to: env, as: variables}
extraVolumeMounts: {note: The chart mounts tls.secretName and extraCaBundle by itself.}
extraVolumes: {note: The chart mounts tls.secretName and extraCaBundle by itself.}
fullnameOverride: {shared: true, note: The names would collide with those of the operator.}
health: {note: The probes use the ports of the API and the metrics.}
image.pullPolicy: {to: image.pullPolicy, shared: true}
image.repository: {shared: true, note: Set image.repository to the image of Opsdeck.}
image.tag: {to: instances.imageTag, as: text, shared: true, note: It is now the default tag of Instances.}
imagePullSecrets: {to: image.pullSecrets}
leaderElect: {note: Opsdeck always elects a leader.}
metrics: {note: The metrics are on port 8080.}
nameOverride: {note: fullnameOverride names all objects.}
networkPolicy.apiIngressFrom: {to: networkPolicy.clients}
networkPolicy.egress: {note: Only networkPolicy.enabled=false opens all ports.}
networkPolicy.egressExtraPorts: {to: notifications.ports, as: ports}
networkPolicy.enabled: {to: networkPolicy.enabled, shared: true}
networkPolicy.instanceGrpcPort: {to: instances.ports, as: ports}
networkPolicy.kubernetesApiPort: {to: networkPolicy.apiServerPorts, as: ports}
networkPolicy.metricsIngressFrom: {to: networkPolicy.metrics}
nodeSelector: {to: nodeSelector, shared: true}
podSecurityContext: {note: The pods are always restricted. openshift=true leaves out the user ID.}
prometheusUrl: {to: prometheus.url}
rbac: {note: "permissions selects Opsdeck's rights, and chatcliRoles creates the roles for people."}
replicaCount: {to: replicas}
resources: {to: resources, shared: true, note: Opsdeck's default is a memory limit of 768Mi and no CPU limit.}
security.allowedDiagnosticCommands: {to: env.CHATCLI_ALLOWED_DIAGNOSTIC_COMMANDS, as: text}
security.allowedResourceTypes:
  to: env.CHATCLI_ALLOWED_RESOURCE_TYPES
  as: text
  note: Some kinds, such as Secret, have no effect. `opsdeck config check` names them.
security.apiTLS: {to: tls.secretName, as: secret}
security.auditLogPath: {note: audit.log writes the audit events to the log.}
security.corsAllowCredentials: {to: env.CHATCLI_CORS_ALLOW_CREDENTIALS, as: text}
security.corsAllowedMethods: {to: env.CHATCLI_CORS_ALLOWED_METHODS, as: text}
security.corsAllowedOrigins: {to: env.CHATCLI_CORS_ALLOWED_ORIGINS, as: text}
security.corsOrigin: {to: env.CHATCLI_CORS_ORIGIN, as: text}
security.devMode: {note: "The chart creates an admin key, unless you set apiKeys.existingSecret."}
security.grpcTLS: {note: "Give each Instance ca.crt in its TLS Secret, and operatorClientCertSecretName."}
security.logScrubPatterns: {to: env.CHATCLI_LOG_SCRUB_PATTERNS, as: text}
securityContext: {note: The container is always restricted.}
service.type: {to: service.type, shared: true}
serviceAccount: {note: The chart creates a ServiceAccount with the name of its other objects.}
serviceMonitor.enabled: {to: monitoring.serviceMonitor}
serviceMonitor.interval: {note: The interval is 15s.}
serviceMonitor.labels: {to: monitoring.labels}
serviceMonitor.scrapeTimeout: {note: The default of Prometheus applies.}
tmpVolume: {note: Opsdeck writes no files.}
tolerations: {to: tolerations, shared: true}

# Entries of extraEnv, besides the variables that are named above.
extraEnv.CHATCLI_OPERATOR_AIOPS_INSTANCE: {note: Set instances.aiops and permissions.instances.}
extraEnv.CHATCLI_OPERATOR_APP_VERSION: {to: instances.imageTag, as: text}
extraEnv.CHATCLI_OPERATOR_REMEDIATION_MODE: {note: Set remediation.mode and permissions.remediation.}
extraEnv.HTTPS_PROXY: {to: env.HTTPS_PROXY, note: Add the port of the proxy to notifications.ports.}
extraEnv.HTTP_PROXY: {to: env.HTTP_PROXY, note: Add the port of the proxy to notifications.ports.}
extraEnv.NO_PROXY: {to: env.NO_PROXY}
extraEnv.PROMETHEUS_URL: {to: prometheus.url}
