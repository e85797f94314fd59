# Number of pods. They hold no state. With one, every eviction interrupts the service.
replicas: 2

image:
  # Name of the image, with its registry.
  repository: opsdeck
  # Tag of the image [default: the version of the chart].
  tag: ""
  # Digest of the image, such as sha256:…. Set either this or the tag.
  digest: ""
  # When the kubelet pulls the image: IfNotPresent, Always or Never.
  pullPolicy: IfNotPresent
  # Secrets with the credentials of the registry, such as [{name: registry}].
  pullSecrets: []

# Name of the cluster on pages and in notifications. If it is set, an alert with another label `cluster` joins no workload: see clusterAliases [default: the host of publicUrl].
clusterName: ""
# Further values of the label `cluster` of alerts that mean this cluster, or `["*"]` for all.
clusterAliases: []
# Recurring silences and highest severities, such as `[{namespace: dev, maxSeverity: low, reason: Tests}]`. See docs/how-to/silences.md.
silences: []
# URL of the dashboard in browsers and in notifications, such as https://ops.example.com/opsdeck.
publicUrl: ""
# Path of the dashboard in browsers [default: the path of publicUrl].
basePath: ""
# Networks of the proxies in front of Opsdeck, such as [10.0.0.0/8]. Otherwise all users share a rate limit.
trustedProxies: []
# Namespaces to watch [default: all].
watchNamespaces: []
# Other settings, as environment variables of `opsdeck serve --help`, such as {OPSDECK_LOG: text}.
env: {}
# Additional CA certificates (PEM), for the OpenID provider, notification channels, Prometheus, Git servers, or a proxy in front of the Kubernetes API server.
extraCaBundle: ""
# Run on OpenShift: let it assign the user and group IDs, and allow its DNS port.
openshift: false
# Create the ClusterRoles chatcli-role-viewer, -operator, -admin and -superadmin for people. Only one release can own them, so uninstall the ChatCLI operator first.
chatcliRoles: false

apiKeys:
  # Secret with the list `api-keys` [default: a Secret of the release, with a generated admin key].
  existingSecret: ""

oidc:
  # Issuer URL of the OpenID provider, such as https://sso.example.com/realms/ops. Turns on single sign-on. Needs publicUrl.
  issuer: ""
  # Client of Opsdeck at the provider. Its redirect URL is publicUrl followed by /oidc/callback.
  clientId: ""
  clientSecret:
    # Secret with the secret of that client [default: a public client]. Pods read it when they start.
    secretName: ""
    # Entry of that Secret.
    key: client-secret
  # Roles of groups, such as [{group: sre, role: admin}, {group: shop, role: operator, namespaces: [shop, shop-*]}].
  groups: []
  # Claims that hold the groups, by name or dotted path.
  groupsClaims: [groups]
  # Scopes to request in addition to openid.
  scopes: [profile, email]
  # Scopes that MCP clients request for a token [default: openid and `scopes`].
  mcpScopes: []
  # Audiences of bearer tokens that are accepted in addition to the client.
  audiences: []
  # Name of the provider on the sign-in page [default: the host of the issuer].
  name: ""
  # Whom people without a role should ask.
  contact: ""
  # Time after which the provider is asked again, so that a removed person loses access.
  sessionLifetime: 1h
  # Ports of the provider's pods, or of its proxy. The NetworkPolicy opens these and the port of the issuer.
  ports: [443]

# Teams by name, such as {payments: {namespaces: [shop], slack: {secretName: slack-payments}}}. Each has `namespaces`, and can have `groups`, `seesOtherTeams`, `slack`, `pager`, `repository`, `sourceCode`, `fixes` and `agent`. See docs/how-to/teams.md.
teams: {}

incidents:
  # Also open incidents for single Jobs and pods that nothing is known to need, such as those of CI.
  singleRuns: false

signals:
  # Rate at which each replica samples the logs of ready pods. 0 turns the sampling off. By default, it grows with the cluster from 4 to 50.
  logRequestsPerSecond: ""

retention:
  # Delete closed incidents with their plans and approvals after this time, such as 180d [default: never]. Lets Opsdeck delete custom resources.
  incidents: ""
  # Delete audit events after this time, such as 400d [default: never]. Lets Opsdeck delete custom resources.
  auditEvents: ""

audit:
  # Also write each audit event to the log, as one line of JSON.
  log: false

admission:
  # Add ValidatingAdmissionPolicies: only Opsdeck writes its records, and audit events cannot be changed, or deleted by others.
  enabled: false
  # Users that may also write records and delete audit events, such as [system:serviceaccount:velero:velero].
  exemptUsers: []
  # Groups that may do so, such as that of the admins who run `opsdeck import` or `opsdeck prune`.
  exemptGroups: []

permissions:
  # Let Opsdeck read the custom resources, and store what people do in the dashboard, incidents from alerts, and the status of policies and SLOs.
  console: true
  # Let Opsdeck read built-in objects, logs and well-known custom resources, and open incidents.
  diagnosis: true
  # Let Opsdeck list ConfigMaps, to remember and show their changes. Needs `diagnosis`.
  configMaps: false
  # Let Opsdeck list Secrets and ConfigMaps. RBAC grants the values of Secrets, too. Opsdeck requests only their metadata and, with `remediation: all`, the releases of Helm. Needs `diagnosis`.
  secretMetadata: false
  # Let Opsdeck list all API groups, to check every custom resource. RBAC then grants all Secrets, too. Needs `diagnosis`.
  allGroups: false
  # Let Opsdeck decide approval requests unless the ChatCLI operator runs in this namespace. Needs `console`.
  approvals: true
  # Let Opsdeck apply approved fixes: none, workloads, configmaps (workloads and ConfigMaps), or all (also nodes, Secrets, policies and commands in containers). Needs `console` and `diagnosis`.
  remediation: none
  # Namespaces in which Opsdeck may apply fixes. `*` stands for all that it watches, except `kube-*`, its own and those of `teams` [default: `*`].
  remediationNamespaces: []
  # API groups whose custom resources Opsdeck may set back, such as postgresql.cnpg.io. Needs `remediation: all`.
  remediationGroups: []
  # Namespaces whose Argo CD Applications a fix may sync, such as argocd [default: none]. The right covers their specs. Needs `remediation`.
  argoSyncNamespaces: []
  # Namespaces whose ChaosExperiments Opsdeck runs [default: none]. It may then evict, create and delete pods there. Needs `console` and `diagnosis`.
  chaos: []
  # Namespaces whose Instances Opsdeck runs [default: none]. It may then read all Secrets and write Deployments there. Needs `console`.
  instances: []
  # Let Opsdeck run coding agents as Jobs in `codeFixes.namespace`. Needs `console` and `diagnosis`.
  codeFixes: false

remediation:
  # observe only suggests fixes, approve waits for a person or a policy, and auto applies the proposals of the rules unless they need a person.
  mode: approve
  # How long the workload must stay healthy before a fix counts as verified.
  soakTime: 2m
  # Time after which a fix that has not removed the problem is undone.
  proofTimeout: 5m
  # Fixes per hour that may run without a person's approval.
  maxAutomaticPerHour: 5
  # Kubernetes groups that may read whether a namespace is frozen, so that a freeze stops their `opsdeck fix`. On GKE, the default is left out: name your own.
  freezeReaders: ["system:authenticated"]

gitops:
  # Secrets with the `url` and the `token` of a Git server, in the namespace of the release. Opsdeck may read only these.
  secrets: []
  # Ports of the Git servers, or of their proxy. With `secrets`, the NetworkPolicy opens them.
  ports: [443]
  # Repositories in which people may open issues. Each entry has `namespaces`, the `url` of a repository or an owner, and optionally `labels` and `assignees`. With `default: true`, workloads need no annotation. Needs `secrets`.
  issues: []
  # Repositories whose code models, agents and operators may read. Each entry has `namespaces`, the `url` of one repository, and optionally `paths`. Needs `secrets`.
  sourceCode: []
  # Time without the fault after which Opsdeck closes the issue of a deployed fix [default: 24h].
  quietTime: ""

codeFixes:
  # Namespace of the Jobs. With `permissions.codeFixes`, the chart creates it, and deletes it with the release. It needs copies of `image.pullSecrets`.
  namespace: opsdeck-work
  # Coding agents. Each has `namespaces`, the `url` of a repository, `image` and `command`, and can have `branch`, `paths`, `model`, `tokens`, `resources` and `scheduling`. The model reads the whole repository, and operators can push branches. See docs/how-to/code-fixes.md.
  agents: []

fleet:
  # Secrets with the `kubeconfig` of other clusters, in the namespace of the release. Opsdeck may read only these. Needs clusterName.
  secrets: []
  # Ports of their API servers, or of the proxy. With `secrets`, the NetworkPolicy opens them.
  ports: [443, 6443]

notifications:
  slack:
    # Secret with the URL of a Slack webhook, which gets all incidents but those of low severity. Pods read it when they start.
    secretName: ""
    # Entry of that Secret with the URL.
    key: webhook_url
    # The URL itself, instead of `secretName`. The chart puts it into a Secret, and Helm stores it with the release.
    webhookUrl: ""
    # Further channels by name, such as {shop: {secretName: slack-shop, namespaces: [shop]}}. Each has `webhookUrl` or a Secret with `webhook_url`, and can select `owners`, `namespaces` and `severities`.
    channels: {}
  pager:
    # Secret with the settings of a pager for the whole cluster, such as `routing_key`. See docs/reference/channels.md.
    secretName: ""
    # Type of that pager: pagerduty, opsgenie or webhook.
    type: pagerduty
    # Severities that it gets.
    severities: [critical]
  heartbeat:
    # Secret with a URL that Opsdeck calls every minute while it works. Pods read it when they start.
    secretName: ""
    # Entry of that Secret with the URL.
    key: url
    # Method of the call, GET or POST. GoAlert needs POST.
    method: GET
  slackApp:
    # Secret with the `bot_token` and the `app_token` of a Slack app, whose messages have buttons. It replaces the webhook.
    secretName: ""
    # Channel that gets all incidents but those of low severity, such as "#incidents".
    channel: ""
    # People whose clicks count: [{id: U024BE7LH, workspace: T012AB3C4, name: mira, role: operator}]. With `oidc`, each needs `subject`.
    users: []
  # Secrets that NotificationPolicies name: NAME in the namespace of the release, or NAMESPACE/NAME. Opsdeck may read only these.
  secrets: []
  # Private networks that channels may reach, such as [10.96.0.0/12] for receivers in the cluster.
  allowedNetworks: []
  # Ports of the receivers, or of their proxy, that the NetworkPolicy opens. For a Service, that is the port of its pods.
  ports: [443, 25, 465, 587]

# Label of workloads and namespaces that names their owner [default: team].
ownerLabel: ""
# Time zone of the weekly review and of all-day shifts, such as Europe/Lisbon [default: UTC].
timeZone: ""
# Time at which the channel of `notifications.slack` or `slackApp` gets the weekly review, such as "Monday 09:00" [default: never].
weeklyReview: ""

onCall:
  # iCalendar feeds, such as [{url: "webcal://…"}, {url: "https://…", owner: payments, namespaces: [shop]}]. Each can set its `userAgent`. The chart puts them into a Secret.
  calendars: []
  # Member IDs that Slack messages mention, by name or e-mail address: {Ana Lima: U024BE7LH}. `notifications.slackApp.users` count too.
  slackIds: {}
  # Your own Secret with both settings in its entry on-call.yaml. Pods read it when they start.
  secretName: ""

# Your own log patterns, such as [{id: licence, any: ["licence has expired"], title: licence expired, advice: Renew it.}]. Edits need no restart.
rules: []

prometheus:
  # URL of the Prometheus for signals and SLOs, such as http://prometheus.monitoring:9090.
  url: ""
  token:
    # Secret with a bearer token for it, or with the password of the user in `url` [default: no token].
    secretName: ""
    # Entry of that Secret.
    key: token
  # Labels that select this cluster in a store with several, such as [cluster=prod].
  labels: []
  # Value of the header X-Scope-OrgID, as Mimir and Cortex need it.
  tenant: ""
  # Read signals for the diagnosis, such as the share of failed requests.
  signals: true
  # Your own queries for signals, such as [{signal: success_ratio, query: "…"}].
  queries: []
  # Namespaces whose exporters may report on other namespaces and on nodes [default: monitoring, ingress-nginx and other usual ones].
  monitoringNamespaces: []
  # Namespaces whose SLOs may query it, besides that of Opsdeck [default: `*`]. Those that only the entry `*` matches read their own series, and the others read all.
  namespaces: []
  # Ports of its pods. With `url`, the NetworkPolicy opens these and the port of the URL.
  ports: [9090]

alertmanager:
  # URL of the Alertmanager to ask which alerts still fire, such as http://alertmanager-operated.monitoring:9093.
  url: ""
  # Ports of its pods. With `url`, the NetworkPolicy opens these and the port of the URL.
  ports: [9093]

instances:
  # Tag of the image for Instances that name none [default: latest].
  imageTag: ""
  # Namespaces that an Instance may watch besides its own, such as {ai/main: [shop, edge]}. ["*"] means all. Its author can then read the pods and logs there. [] revokes the access.
  watchNamespaces: {}
  # With `permissions.instances`, create the ClusterRole chatcli-watcher. Disable this if the ChatCLI operator or another release has created it.
  createWatcherRole: true
  # The Instance whose alerts become incidents, as NAMESPACE/NAME [default: none]. Needs `permissions.console`.
  aiops: ""
  # Secrets with the certificate and the credential of that Instance. Needed only if its namespace is not in `permissions.instances`.
  aiopsSecrets: []
  # gRPC ports of the Instances. With `permissions.instances` or `aiops`, the NetworkPolicy opens them.
  ports: [50051]

model:
  # Base URL of an OpenAI-compatible API, such as https://api.openai.com/v1. It receives masked logs and events. Needs `name`.
  url: ""
  # Name of the model at that URL.
  name: ""
  key:
    # Secret with the key for that URL [default: no key]. Pods notice a new key without a restart.
    secretName: ""
    # Entry of that Secret.
    key: key
  # Ask the Instance of `instances.aiops` instead of a URL.
  fromInstance: false
  # Ask without a request if the diagnosis does not know the cause of an incident.
  automatic: false
  # Ask without a request about every diagnosed incident.
  allIncidents: false
  # Tokens that the model may use on each day in UTC.
  dailyTokens: 200000
  # `automatic: true` investigates each incident that pages, or whose fix has a remark. `wordsInChannels: true` sends the model's words, which can quote logs, to the incident's channels. The limits of one run are {steps: 12, time: 1h, tokens: 100000}.
  investigation: {}
  # US dollars per million tokens, for the cost in the analytics, such as {input: 0.15, output: 0.6}.
  prices: {}
  # Ports of the model's pods, or of a proxy. With `url`, the NetworkPolicy opens these and the port of the URL.
  ports: []

# Links from incidents and workloads to Grafana, Argo CD or a log store. Each has a `title`, and a `url` with placeholders such as `${namespace}`.
links: []

workloadLogs:
  # Let operators read the masked logs of all workloads in their namespaces, and not only those of open incidents.
  enabled: false

readObjects:
  # Let operators, agents and models read masked objects of any kind that `permissions` allows in their namespaces, including the values of ConfigMaps, also without an incident.
  enabled: false

mcp:
  # Serve MCP for agents at /mcp, with the keys, roles and limits of the API. Agents can propose fixes, but not approve them.
  enabled: false

crds:
  # Install the custom resources. Disable this if the ChatCLI operator or another release has installed them.
  install: true
  # Keep the custom resources, and with them all incidents, when the release is uninstalled.
  keep: true

service:
  # Type of the Service.
  type: ClusterIP
  # Port of the Service.
  port: 8090
  # Annotations of the Service.
  annotations: {}

ingress:
  # Create an Ingress for the host and path of publicUrl.
  enabled: false
  # Class of the Ingress [default: that of the cluster].
  className: ""
  # Annotations of the Ingress, such as {cert-manager.io/cluster-issuer: letsencrypt}.
  annotations: {}
  # Secret with the certificate of the host.
  tlsSecretName: ""

httpRoute:
  # Create an HTTPRoute (Gateway API) for the host and path of publicUrl.
  enabled: false
  # Gateways of the route, such as [{name: public, namespace: gateways}].
  parentRefs: []
  # Annotations of the HTTPRoute.
  annotations: {}
  # Timeouts of the route. Set {request: 0s} for a Gateway that ends long responses, as Envoy Gateway does after 15 seconds. GKE's Gateway refuses timeouts.
  timeouts: {}

tls:
  # Secret with tls.crt and tls.key. With it, the pods serve HTTPS instead of HTTP.
  secretName: ""
  # cert-manager issuer that creates this Secret, such as {kind: ClusterIssuer, name: internal}.
  issuerRef: {}

networkPolicy:
  # Restrict the connections of the pods.
  enabled: true
  # Peers that may use the dashboard and the API [default: all]. An empty list means nobody.
  clients: [{namespaceSelector: {}}, {ipBlock: {cidr: 0.0.0.0/0}}, {ipBlock: {cidr: "::/0"}}]
  # Peers that may read the metrics. An empty list means nobody.
  metrics: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  # Ports of the Kubernetes API server, as in `kubectl get endpointslice kubernetes`. Pods reach only these and DNS.
  apiServerPorts: [443, 6443, 8443, 16443]

monitoring:
  # Create a PodMonitor for the Prometheus operator.
  podMonitor: false
  # Create a ServiceMonitor and a Service for the metrics, instead of a PodMonitor.
  serviceMonitor: false
  key:
    # Secret with a key that requests for the metrics must send [default: no key]. The monitors send it.
    secretName: ""
    # Entry of that Secret.
    key: key
  # Serve the metrics with the certificate of `tls`. The monitors then use HTTPS.
  tls: false
  # `tlsConfig` of the monitors [default: trust ca.crt of the TLS Secret, and expect the name of the Service].
  tlsConfig: {}
  # Create a PrometheusRule with alerts.
  alerts: false
  # Create a ConfigMap with a Grafana dashboard.
  dashboard: false
  # Labels of these objects, by which Prometheus and Grafana select them.
  labels: {}

autoscaling:
  # Add pods under load. `replicas` is the minimum.
  enabled: false
  # Largest number of pods.
  maxReplicas: 5
  # Average CPU usage to aim for, in percent of the request.
  targetCPU: 80

# Requests and limits of a pod. The requests suit 10 000 pods, and the limit 20 000 pods and 45 000 objects. A CPU limit would slow down the start.
resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 768Mi}}
# Seconds for which a stopping pod serves requests, until load balancers have noticed.
drainSeconds: 5
# Seconds after which a stopping pod is killed.
terminationGracePeriodSeconds: 30
# Priority class of the pods.
priorityClassName: ""
# Labels that the nodes must have.
nodeSelector: {}
# Taints of nodes that the pods tolerate.
tolerations: []
# Further rules for the selection of nodes.
affinity: {}
# Additional labels of the pods.
podLabels: {}
# Additional annotations of the pods.
podAnnotations: {}
# Name of all objects [default: the name of the release, followed by opsdeck].
fullnameOverride: ""
