# Failed rollout; the rollback waits for a second approval.
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ServiceLevelObjective
metadata: {name: storefront-availability, namespace: shop, creationTimestamp: now-90d}
spec:
  enabled: true
  description: Storefront is available
  alertPolicy:
    burnRateWindows:
      - {severity: high, burnRateThreshold: 6, longWindow: 6h, shortWindow: 1h}
  indicator:
    type: availability
    resource: {kind: Deployment, name: storefront-web, namespace: shop}
    metricSource: issues
  serviceName: storefront-web
  target: {percentage: 99.5, window: 30d}
status:
  activeAlerts:
    - {severity: high, burnRate: 7.8, firedAt: now-3m, window: 1h/6h}
  burnRate1h: 46.7
  burnRate24h: 1.9
  burnRate6h: 7.8
  burnRate72h: 0.6
  currentValue: 0.99968
  errorBudgetConsumedPercentage: 6.5
  errorBudgetRemaining: 0.935
  errorBudgetRemainingPercentage: 93.5
  errorBudgetTotal: 0.005
  lastCalculatedAt: now-31s
  targetMet: true
---
apiVersion: platform.chatcli.io/v1alpha1
kind: Issue
metadata:
  name: storefront-web-deploy-failing
  namespace: shop
  creationTimestamp: now-13m58s
  labels:
    platform.chatcli.io/inc-id: INC-1053
    platform.chatcli.io/instance: chatcli
    platform.chatcli.io/instance-namespace: chatcli
spec:
  severity: high
  signalType: deploy_failing
  source: watcher
  description: "Rollout of revision 48 is stuck: 3 of 9 pods updated, none of them ready"
  resource: {kind: Deployment, name: storefront-web, namespace: shop}
  riskScore: 75
status:
  state: Remediating
  detectedAt: now-13m58s
  maxRemediationAttempts: 3
  remediationAttempts: 1
---
apiVersion: platform.chatcli.io/v1alpha1
kind: AIInsight
metadata:
  name: storefront-web-deploy-failing-insight
  namespace: shop
  creationTimestamp: now-13m58s
spec:
  issueRef: {name: storefront-web-deploy-failing}
  provider: CLAUDEAI
  model: claude-sonnet-5
status:
  generatedAt: now-13m2s
  confidence: 0.94
  analysis: >-
    Revision 48 (release 4.12.0) loads feature flags at startup. FLAGS_URL is not set in this
    environment, so the client uses the default http://flags.internal, which does not resolve. The
    readiness probe fails with HTTP 500 and the rollout is stuck at 3 of 9 pods.


    The 6 pods of revision 47 are healthy and serve all traffic at 71% CPU. Release 4.12.0 has no
    database migration, so a rollback is safe.
  logAnalysis: >-
    214 identical errors in the new pods: "GET http://flags.internal/v1/bundle: no such host". No
    errors in the old pods.
  metricsContext: >-
    Ready pods: 6 of 9. 1,840 requests/s, all served by revision 47. Error rate: 0.2%.
  sourceCodeContext: >-
    Commit 41d0aa6 (40 minutes ago) adds flags/client.ts and makes readiness depend on it.
  blastRadiusPrediction: The rollback replaces 3 unready pods. The 6 ready pods are not restarted.
  recommendations:
    - Roll back to revision 47.
    - Set FLAGS_URL in the Helm values for this environment, then deploy 4.12.0 again.
    - Start with default flags when the feature flag service is not reachable.
  suggestedActions:
    - name: Roll back the release
      description: Revision 47 is the last healthy revision
      action: RollbackDeployment
      params: {toRevision: healthy}
    - name: Set FLAGS_URL
      description: Needed before 4.12.0 is deployed again
      action: PatchConfig
      params: {FLAGS_URL: http://flags.shop.svc:8080, configmap: storefront-web-env}
---
apiVersion: platform.chatcli.io/v1alpha1
kind: RemediationPlan
metadata:
  name: storefront-web-deploy-failing-plan-1
  namespace: shop
  creationTimestamp: now-12m55s
  annotations: {platform.chatcli.io/approval-pending: approval-storefront-web-deploy-failing-plan-1}
spec:
  issueRef: {name: storefront-web-deploy-failing}
  attempt: 1
  strategy: Roll back to the last healthy revision
  actions:
    - {type: RollbackDeployment, params: {toRevision: healthy}}
status:
  state: WaitingApproval
  result: Waiting for approval (policy shop-changes, rule rollback-quorum)
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalRequest
metadata:
  name: approval-storefront-web-deploy-failing-plan-1
  namespace: shop
  creationTimestamp: now-12m55s
spec:
  issueRef: {name: storefront-web-deploy-failing}
  remediationPlanRef: storefront-web-deploy-failing-plan-1
  policyRef: shop-changes
  ruleName: rollback-quorum
  requiredApprovers: 2
  timeoutMinutes: 720
  blastRadius:
    description: >-
      9 pods behind 3 services (storefront, storefront-assets, storefront-preview); 3 pods are
      replaced, 6 keep serving
    affectedPods: 9
    affectedServices: 3
    riskLevel: high
  requester: chatcli-operator
  evidence:
    aiAnalysis: >-
      Release 4.12.0 fails its readiness probe because FLAGS_URL is not set. Revision 47 is healthy.
      No database migration.
    aiConfidence: 0.94
    historicalSuccessRate: 0.9
    previousAttempts: 10
  requestedActions:
    - {type: RollbackDeployment, params: {toRevision: healthy}}
status:
  state: Pending
  autoApproved: false
  decisions:
    - timestamp: now-6m40s
      approver: "mira (api-key: sre-mira)"
      decision: approved
      reason: Old pods are healthy, roll back.
---
apiVersion: platform.chatcli.io/v1alpha1
kind: Issue
metadata:
  name: slo-storefront-availability-1h-6h
  namespace: shop
  creationTimestamp: now-3m
  labels:
    platform.chatcli.io/instance: chatcli
    platform.chatcli.io/instance-namespace: chatcli
    platform.chatcli.io/inc-id: INC-1056
spec:
  severity: high
  signalType: slo_violation
  source: watcher
  description: >-
    SLO storefront-availability: error budget burn rate is 7.8 (threshold 6, windows 1h and 6h)
  resource: {kind: Deployment, name: storefront-web, namespace: shop}
  riskScore: 50
status:
  state: Analyzing
  detectedAt: now-2m58s
  maxRemediationAttempts: 5
  remediationAttempts: 0
---
apiVersion: platform.chatcli.io/v1alpha1
kind: AIInsight
metadata:
  name: slo-storefront-availability-1h-6h-insight
  namespace: shop
  creationTimestamp: now-2m58s
spec:
  issueRef: {name: slo-storefront-availability-1h-6h}
  provider: CLAUDEAI
  model: claude-sonnet-5
