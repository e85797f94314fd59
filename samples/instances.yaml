# Operator instances, from healthy to misconfigured. `--samples own` shows only the first.
---
apiVersion: platform.chatcli.io/v1alpha1
kind: Instance
metadata: {name: chatcli, namespace: chatcli, creationTimestamp: now-172d}
spec:
  provider: CLAUDEAI
  model: claude-sonnet-5
  aiops:
    agenticMaxSteps: 10
    dedupTTLMinutes: 30
    enableAutoResolve: true
    maxRemediationAttempts: 5
    resolutionCooldownMinutes: 10
  apiKeys: {name: chatcli-provider-keys}
  extraEnv:
    - {name: CHATCLI_LOG_LEVEL, value: info}
    - {name: HTTPS_PROXY, value: http://egress.platform.svc:3128}
    - name: SLACK_SIGNING_SECRET
      valueFrom:
        secretKeyRef: {name: chatcli-slack, key: signing-secret}
  fallback:
    enabled: true
    cooldownBase: 30s
    cooldownMax: 5m
    maxRetries: 2
    providers:
      - {name: BEDROCK, model: claude-sonnet-5}
      - {name: OPENAI, model: gpt-5}
  features:
    budget: {dailyUSD: "25.00", hardStop: false, sessionUSD: "2.00"}
    hub: true
    knowledge: true
    memory: {enabled: true, mode: index}
  image: {pullPolicy: IfNotPresent, repository: ghcr.io/diillson/chatcli, tag: v1.214.0}
  mcp:
    enabled: true
    servers:
      - name: runbooks
        enabled: true
        transport: sse
        url: http://runbook-mcp.platform.svc:8080/sse
  persistence: {enabled: true, size: 5Gi, storageClassName: ssd-retain}
  pipeline: {enabled: true}
  replicas: 2
  resources:
    limits: {cpu: "2", memory: 2Gi}
    requests: {cpu: 500m, memory: 512Mi}
  server:
    metricsPort: 9090
    port: 50051
    security:
      jwtAudience: chatcli
      jwtIssuer: https://login.example
      jwtPublicKeyRef: {name: chatcli-jwt, key: public.pem}
      mtlsRole: operator
      operatorTokenRef: {name: chatcli-operator, key: token}
      rateLimitBurst: 40
      rateLimitRps: 20
    tls: {enabled: true, clientCASecretName: chatcli-clients-ca, secretName: chatcli-tls}
  watcher:
    enabled: true
    interval: 30s
    maxContextChars: 48000
    maxLogLines: 200
    targets:
      - kind: Deployment
        name: checkout-api
        namespace: shop
        metricsPath: /metrics
        metricsPort: 9102
      - {kind: Deployment, name: storefront-web, namespace: shop}
      - kind: Deployment
        name: search-api
        namespace: shop
        metricsFilter: [http_*, queue_*]
        metricsPort: 9102
      - {kind: StatefulSet, name: ledger-db, namespace: payments}
      - {kind: Deployment, name: payout-worker, namespace: payments, metricsPort: 9102}
      - {kind: Deployment, name: edge-proxy, namespace: edge}
      - {kind: DaemonSet, name: node-local-dns, namespace: platform, metricsPort: 9253}
      - {kind: StatefulSet, name: transcoder, namespace: media}
      - {kind: CronJob, name: nightly-export, namespace: batch}
    window: 2h
status:
  ready: true
  conditions:
    - status: "True"
      type: TLSConfigured
      lastTransitionTime: now-6d
      reason: SecretConfigured
      message: Server certificate from Secret chatcli-tls, client CA from Secret chatcli-clients-ca
    - status: "True"
      type: AuthenticationConfigured
      lastTransitionTime: now-6d
      reason: CredentialConfigured
      message: Clients authenticate with a JWT or a client certificate
    - status: "True"
      type: OperatorCredentialConfigured
      lastTransitionTime: now-6d
      reason: CredentialAvailable
      message: The operator authenticates with the token in Secret chatcli-operator
    - status: "True"
      type: Available
      lastTransitionTime: now-6d
      reason: DeploymentReady
      message: All replicas are ready
    - status: "True"
      type: ServerReachable
      lastTransitionTime: now-6d
      reason: Serving
      message: server v1.214.0 serving (CLAUDEAI/claude-sonnet-5)
  readyReplicas: 2
  replicas: 2
  serverProbeTime: now-2m41s
  serverVersion: v1.214.0
---
apiVersion: platform.chatcli.io/v1alpha1
kind: Instance
metadata: {name: chatcli-eu, namespace: chatcli-eu, creationTimestamp: now-58d}
spec:
  provider: OLLAMA
  model: qwen3:32b
  extraEnv:
    - {name: OLLAMA_HOST, value: http://ollama.models.svc:11434}
  features: {allowHTTPProviders: true}
  image: {pullPolicy: IfNotPresent, repository: ghcr.io/diillson/chatcli, tag: v1.213.0}
  persistence: {enabled: true, size: 2Gi}
  replicas: 1
  resources:
    limits: {cpu: "1", memory: 1Gi}
    requests: {cpu: 250m, memory: 256Mi}
  server:
    metricsPort: 9090
    port: 50051
    security:
      jwtIssuer: https://login.example
      jwtPublicKeyRef: {name: chatcli-eu-jwt, key: public.pem}
    tls: {enabled: true, secretName: chatcli-eu-tls}
status:
  ready: true
  conditions:
    - status: "True"
      type: TLSConfigured
      lastTransitionTime: now-2d21h40m
      reason: SecretConfigured
      message: Server certificate from Secret chatcli-eu-tls
    - status: "True"
      type: AuthenticationConfigured
      lastTransitionTime: now-2d21h40m
      reason: CredentialConfigured
      message: Clients authenticate with a JWT
    - status: "False"
      type: OperatorCredentialConfigured
      lastTransitionTime: now-2d21h40m
      reason: CredentialMissing
      message: No operator token, signing key or client certificate is configured
    - status: "True"
      type: Available
      lastTransitionTime: now-2d21h39m12s
      reason: DeploymentReady
      message: All replicas are ready
    - status: "False"
      type: ServerReachable
      lastTransitionTime: now-2d21h38m40s
      reason: ProbeFailed
      message: "rpc error: code = Unauthenticated desc = missing bearer token"
  readyReplicas: 1
  replicas: 1
  serverProbeTime: now-22s
  serverVersion: v1.213.0
---
apiVersion: platform.chatcli.io/v1alpha1
kind: Instance
metadata: {name: chatcli-batch, namespace: batch, creationTimestamp: now-33d}
spec:
  provider: OPENAI
  model: gpt-5
  apiKeys: {name: chatcli-batch-keys}
  image: {pullPolicy: IfNotPresent, repository: ghcr.io/diillson/chatcli, tag: v1.214.0}
  replicas: 2
  resources:
    limits: {cpu: "2", memory: 2Gi}
    requests: {cpu: "1", memory: 1Gi}
  scheduling:
    nodeSelector: {pool: batch}
    priorityClassName: batch-low
  server:
    metricsPort: 9090
    port: 50051
    tls: {enabled: true, secretName: chatcli-batch-tls}
    token: {name: chatcli-batch-token, key: token}
status:
  ready: false
  conditions:
    - status: "True"
      type: TLSConfigured
      lastTransitionTime: now-33d
      reason: SecretConfigured
      message: Server certificate from Secret chatcli-batch-tls
    - status: "True"
      type: AuthenticationConfigured
      lastTransitionTime: now-33d
      reason: CredentialConfigured
      message: Clients authenticate with the server token
    - status: "True"
      type: OperatorCredentialConfigured
      lastTransitionTime: now-33d
      reason: CredentialAvailable
      message: The operator authenticates with the server token
    - status: "False"
      type: Available
      lastTransitionTime: now-8m
      reason: DeploymentNotReady
      message: 1/2 replicas ready
    - status: Unknown
      type: ServerReachable
      lastTransitionTime: now-8m
      reason: DeploymentNotReady
      message: "Not probed: the Deployment is not ready"
  readyReplicas: 1
  replicas: 2
  serverProbeTime: now-9m10s
  serverVersion: v1.214.0
---
apiVersion: platform.chatcli.io/v1alpha1
kind: Instance
metadata: {name: assistant-dev, namespace: dev-tools, creationTimestamp: now-1d19h29m}
spec:
  provider: GOOGLEAI
  model: gemini-2.5-pro
  apiKeys: {name: assistant-dev-keys}
  image: {pullPolicy: IfNotPresent, repository: ghcr.io/diillson/chatcli}
  replicas: 1
  server:
    metricsPort: 9090
    port: 50051
    tls: {enabled: false}
status:
  ready: false
  conditions:
    - status: "False"
      type: AuthenticationConfigured
      lastTransitionTime: now-1d19h28m57s
      reason: CredentialMissing
      message: "No authentication is configured: set server.token, a JWT public key or a client CA"
    - status: "False"
      type: OperatorCredentialConfigured
      lastTransitionTime: now-1d19h28m57s
      reason: CredentialMissing
      message: No credential is configured for the operator
    - status: "False"
      type: Available
      lastTransitionTime: now-1d19h28m57s
      reason: DeploymentNotReady
      message: "0/1 replicas ready: the Deployment does not exist"
    - status: Unknown
      type: ServerReachable
      lastTransitionTime: now-1d19h28m57s
      reason: DeploymentNotReady
      message: "Not probed: the Deployment is not ready"
  readyReplicas: 0
  replicas: 1
---
apiVersion: platform.chatcli.io/v1alpha1
kind: Instance
metadata: {name: assistant-qa, namespace: qa, creationTimestamp: now-1d1h53m}
spec:
  provider: BEDROCK
  image: {pullPolicy: IfNotPresent, repository: ghcr.io/diillson/chatcli}
  replicas: 1
  server:
    metricsPort: 9090
    port: 50051
    tls: {enabled: true}
    token: {name: assistant-qa-token, key: token}
  serviceAccount:
    annotations: {eks.amazonaws.com/role-arn: arn:aws:iam::000000000000:role/qa}
status:
  ready: false
  conditions:
    - status: "False"
      type: TLSConfigured
      lastTransitionTime: now-1d1h52m58s
      reason: SecretNameMissing
      message: server.tls.enabled is true, but server.tls.secretName is empty
    - status: "True"
      type: AuthenticationConfigured
      lastTransitionTime: now-1d1h52m58s
      reason: CredentialConfigured
      message: Clients authenticate with the server token
    - status: "True"
      type: OperatorCredentialConfigured
      lastTransitionTime: now-1d1h52m58s
      reason: CredentialAvailable
      message: The operator authenticates with the server token
    - status: "False"
      type: Available
      lastTransitionTime: now-1d1h52m58s
      reason: DeploymentNotReady
      message: "0/1 replicas ready: the Deployment does not exist"
    - status: Unknown
      type: ServerReachable
      lastTransitionTime: now-1d1h52m58s
      reason: DeploymentNotReady
      message: "Not probed: the Deployment is not ready"
  readyReplicas: 0
  replicas: 1
