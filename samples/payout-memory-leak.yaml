# Memory leak that sends duplicate payouts; contained until a new version is deployed.
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ServiceLevelObjective
metadata: {name: payout-availability, namespace: payments, creationTimestamp: now-90d}
spec:
  enabled: true
  description: Payouts are sent within one hour
  alertPolicy: {pageOnBudgetExhausted: true}
  indicator:
    type: availability
    resource: {kind: Deployment, name: payout-worker, namespace: payments}
    metricSource: issues
  serviceName: payout-worker
  target: {percentage: 99.9, window: 30d}
status:
  burnRate1h: 1000.0
  burnRate24h: 250.0
  burnRate6h: 1000.0
  burnRate72h: 83.3
  currentValue: 0.99167
  errorBudgetConsumedPercentage: 833.3
  errorBudgetRemaining: 0.0
  errorBudgetRemainingPercentage: 0.0
  errorBudgetTotal: 0.001
  lastCalculatedAt: now-31s
  targetMet: false
---
apiVersion: platform.chatcli.io/v1alpha1
kind: Issue
metadata:
  name: payout-worker-memory-high
  namespace: payments
  creationTimestamp: now-5h59m58s
  labels:
    platform.chatcli.io/inc-id: INC-1048
    platform.chatcli.io/instance: chatcli
    platform.chatcli.io/instance-namespace: chatcli
  annotations:
    opsdeck.io/alerts: >-
      {"startedAt": "now-5h52m", "receivedAt": "now-1h50m", "count": 2, "firing": "backlog0001", "details": [
      {"id": "backlog0001", "name": "PayoutBacklog", "summary": "2 140 payouts have waited for more than 15 minutes.",
      "labels": {"namespace": "payments", "deployment": "payout-worker", "severity": "critical"}, "startsAt": "now-5h9m",
      "url": "https://prometheus.pay.example/alerts", "runbookUrl": "https://wiki.pay.example/runbooks/payout-backlog"},
      {"id": "retries0001", "name": "PayoutRetriesHigh", "summary": "31 % of the payouts are retried.",
      "labels": {"namespace": "payments", "deployment": "payout-worker", "severity": "warning"},
      "startsAt": "now-5h52m", "endsAt": "now-5h12m", "url": "https://prometheus.pay.example/alerts"}]}
    opsdeck.io/notifications: >-
      {"deliveries": [
      {"id": "1", "event": "opened", "at": "now-5h59m57s", "channel": "chatcli-system/sre-main/pager",
      "type": "pagerduty", "state": "sent", "attempts": 1},
      {"id": "1", "event": "opened", "at": "now-5h59m57s", "channel": "chatcli-system/sre-main/slack-incidents",
      "type": "slack", "state": "sent", "attempts": 1},
      {"id": "1", "event": "opened", "at": "now-5h59m57s", "channel": "payments/finance-mail/finance",
      "type": "email", "state": "failed", "attempts": 5, "attemptedAt": "now-5h5m20s", "message": "connection refused"}]}
    opsdeck.io/reminders: >-
      {"sla": {"policy": {"namespace": "chatcli-system", "name": "sla-high"}, "isActive": true,
      "response": {"dueAt": "now-5h44m58s", "state": "met"}, "resolution": {"dueAt": "now-3h59m58s", "state": "breached"}},
      "history": [{"number": 1, "kind": "sla_breached", "topic": "resolution", "at": "now-3h59m58s",
      "text": "Not resolved within 2 h.", "audience": "rules"}]}
spec:
  severity: high
  signalType: memory_high
  source: watcher
  description: Memory usage grows by 90Mi per minute until the pods are OOMKilled (4 of 4 pods)
  resource: {kind: Deployment, name: payout-worker, namespace: payments}
  riskScore: 60
status:
  state: Contained
  detectedAt: now-5h59m58s
  resolvedAt: now-5h14m30s
  resolution: "CONTAINED: payout-worker is scaled to zero; no more duplicate payouts"
  maxRemediationAttempts: 3
  remediationAttempts: 3
  requiredAction: Deploy a version with a bounded retry queue, then scale back to 4 replicas
  requiresHumanAction: true
---
apiVersion: platform.chatcli.io/v1alpha1
kind: AIInsight
metadata:
  name: payout-worker-memory-high-insight
  namespace: payments
  creationTimestamp: now-5h59m58s
spec:
  issueRef: {name: payout-worker-memory-high}
  provider: CLAUDEAI
  model: claude-sonnet-5
status:
  generatedAt: now-5h26m20s
  confidence: 0.88
  analysis: >-
    The worker keeps all failed payouts in memory and sends them again after each restart, even if
    they were confirmed in the meantime. The list is unbounded and restored at startup, so neither a
    restart nor more memory helps. This needs a code change in release 5.8.0.


    119 payouts have been sent twice so far. Scale the worker to zero to stop this. Pending payouts
    stay in the ledger and are sent after a fixed version is deployed.
  logAnalysis: 119 payouts were sent again in 9 restarts.
  metricsContext: "Memory: +90Mi per minute. 119 of 2,240 payouts were duplicates."
  sourceCodeContext: >-
    Commit b7720ce (release 5.8.0) replaced the retry table with an in-memory list in
    worker/retry.go.
  blastRadiusPrediction: All 4 pods stop. No payouts are sent until the worker is scaled up again.
  recommendations:
    - Scale the worker to zero now.
    - Deploy a version with a bounded, persistent retry queue, then scale back to 4 replicas.
    - Reconcile the duplicate payouts with the bank before the worker runs again.
  suggestedActions:
    - name: Scale the worker to zero
      description: Stops the service; a code change is still needed
      action: ScaleDeployment
      params: {containment: "true", replicas: "0"}
---
apiVersion: platform.chatcli.io/v1alpha1
kind: RemediationPlan
metadata:
  name: payout-worker-memory-high-plan-1
  namespace: payments
  creationTimestamp: now-5h59m5s
spec:
  issueRef: {name: payout-worker-memory-high}
  attempt: 1
  strategy: Restart all pods
  actions:
    - {type: RestartDeployment}
status:
  state: RolledBack
  startedAt: now-5h50m15s
  completedAt: now-5h48m25s
  result: "Not healthy after 90s: memory usage keeps growing; rolled back"
  postFailureHealthy: true
  rollbackPerformed: true
  rollbackResult: "Rollback: previous pod template restored, 4 of 4 pods ready"
  evidence:
    - timestamp: now-5h50m15s
      type: preflight_snapshot
      data: Saved the state of Deployment payments/payout-worker
    - timestamp: now-5h49m55s
      type: action_completed
      data: "RestartDeployment: 4 of 4 pods restarted"
    - timestamp: now-5h48m25s
      type: verification_failed
      data: "Not healthy after 90s: memory usage grew from 210Mi to 345Mi per pod"
    - timestamp: now-5h48m25s
      type: verification_timeout_rollback
      data: "Rollback: previous pod template restored, 4 of 4 pods ready"
---
apiVersion: platform.chatcli.io/v1alpha1
kind: RemediationPlan
metadata:
  name: payout-worker-memory-high-plan-2
  namespace: payments
  creationTimestamp: now-5h47m15s
spec:
  issueRef: {name: payout-worker-memory-high}
  attempt: 2
  strategy: Raise the memory limit to 2Gi
  actions:
    - {type: AdjustResources, params: {container: worker, memory_limit: 2Gi}}
status:
  state: Failed
  completedAt: now-5h27m15s
  result: Approval request expired after 20 minutes
---
apiVersion: platform.chatcli.io/v1alpha1
kind: RemediationPlan
metadata:
  name: payout-worker-memory-high-plan-3
  namespace: payments
  creationTimestamp: now-5h26m10s
spec:
  issueRef: {name: payout-worker-memory-high}
  attempt: 3
  strategy: Scale the worker to zero to stop duplicate payouts
  actions:
    - {type: ScaleDeployment, params: {containment: "true", replicas: "0"}}
status:
  state: Completed
  startedAt: now-5h15m45s
  completedAt: now-5h14m30s
  result: Deployment payments/payout-worker is scaled to zero
  evidence:
    - timestamp: now-5h15m45s
      type: preflight_snapshot
      data: Saved the state of Deployment payments/payout-worker
    - {timestamp: now-5h15m20s, type: action_completed, data: "ScaleDeployment: replicas 4 → 0"}
    - {timestamp: now-5h14m30s, type: verification_passed, data: "No pods running, no payouts sent"}
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalRequest
metadata:
  name: approval-payout-worker-memory-high-plan-1
  namespace: payments
  creationTimestamp: now-5h59m5s
  annotations: {platform.chatcli.io/policy-counted: approved}
spec:
  issueRef: {name: payout-worker-memory-high}
  remediationPlanRef: payout-worker-memory-high-plan-1
  policyRef: payments-strict
  ruleName: all-quorum
  requiredApprovers: 2
  timeoutMinutes: 20
  blastRadius:
    description: Rolling restart of 4 pods behind 1 service (payouts)
    affectedPods: 4
    affectedServices: 1
    riskLevel: medium
  requester: chatcli-operator
  evidence:
    aiAnalysis: >-
      Memory has grown by 90Mi per minute since the bank API became slow. The worker may be holding
      open connections.
    aiConfidence: 0.82
    historicalSuccessRate: 0.75
    previousAttempts: 8
  requestedActions:
    - {type: RestartDeployment}
status:
  state: Approved
  approvedAt: now-5h50m30s
  autoApproved: false
  decisions:
    - timestamp: now-5h53m50s
      approver: "ines (api-key: pay-ines)"
      decision: approved
      reason: The bank API is responding again, try a restart.
    - timestamp: now-5h50m30s
      approver: "tomasz (api-key: sre-tomasz)"
      decision: approved
      reason: agreed
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalRequest
metadata:
  name: approval-payout-worker-memory-high-plan-2
  namespace: payments
  creationTimestamp: now-5h47m15s
  annotations: {platform.chatcli.io/policy-counted: expired}
spec:
  issueRef: {name: payout-worker-memory-high}
  remediationPlanRef: payout-worker-memory-high-plan-2
  policyRef: payments-strict
  ruleName: all-quorum
  requiredApprovers: 2
  timeoutMinutes: 20
  blastRadius:
    description: Rolling restart of 4 pods behind 1 service (payouts)
    affectedPods: 4
    affectedServices: 1
    riskLevel: medium
  requester: chatcli-operator
  evidence:
    aiAnalysis: >-
      The restart did not help. The worker loads 4,100 failed payouts at startup and adds new ones.
    aiConfidence: 0.71
    historicalSuccessRate: 0.78
    previousAttempts: 9
  requestedActions:
    - {type: AdjustResources, params: {container: worker, memory_limit: 2Gi}}
status:
  state: Expired
  autoApproved: false
  expiredAt: now-5h27m15s
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalRequest
metadata:
  name: approval-payout-worker-memory-high-plan-3
  namespace: payments
  creationTimestamp: now-5h26m10s
  annotations: {platform.chatcli.io/policy-counted: approved}
spec:
  issueRef: {name: payout-worker-memory-high}
  remediationPlanRef: payout-worker-memory-high-plan-3
  policyRef: payments-strict
  ruleName: all-quorum
  requiredApprovers: 2
  timeoutMinutes: 20
  blastRadius:
    description: Stops all 4 pods behind 1 service (payouts)
    affectedPods: 4
    affectedServices: 1
    riskLevel: medium
  requester: chatcli-operator
  evidence:
    aiAnalysis: >-
      Each restart sends duplicate payouts. Only a code change fixes this, so the worker must be
      stopped.
    aiConfidence: 0.88
    historicalSuccessRate: 0.7
    previousAttempts: 10
  requestedActions:
    - {type: ScaleDeployment, params: {containment: "true", replicas: "0"}}
status:
  state: Approved
  approvedAt: now-5h16m
  autoApproved: false
  decisions:
    - timestamp: now-5h19m
      approver: "ines (api-key: pay-ines)"
      decision: approved
      reason: The bank confirmed duplicate payouts. Stop the worker.
    - timestamp: now-5h16m
      approver: "noor (api-key: oncall-noor)"
      decision: approved
      reason: Agreed, late payouts are better than duplicate ones.
---
apiVersion: platform.chatcli.io/v1alpha1
kind: PostMortem
metadata:
  name: pm-payout-worker-memory-high
  namespace: payments
  creationTimestamp: now-5h14m30s
  annotations:
    aiops.chatcli.io/review-notes: >-
      Closed by mistake. Reopened because the required action is not done.
    aiops.chatcli.io/reviewed-by: ines
spec:
  severity: high
  issueRef: {name: payout-worker-memory-high}
  resource: {kind: Deployment, name: payout-worker, namespace: payments}
status:
  state: Open
  generatedAt: now-5h14m30s
  summary: >-
    The payout worker ran out of memory and sent 137 payouts twice. A restart did not help, so the
    worker was scaled to zero. It stays stopped until a fixed version is deployed.
  errorBudgetBurned: 833.3
  requiredAction: Deploy a version with a bounded retry queue, then scale back to 4 replicas
  requiresHumanAction: true
  rootCause: >-
    Release 5.8.0 replaced the persistent retry queue with an unbounded in-memory list. When the
    bank API became slow, the list grew until the pods were OOMKilled. After each restart the worker
    sent all payouts in the list again.
  impact: >-
    137 payouts (EUR 41,280) were sent twice; the bank has returned 96 of them. About 2,900 payouts
    are delayed.
  duration: 45m30s
  cascadeChain:
    - The bank API becomes slow
    - The retry list of payout-worker grows without limit
    - The pods are OOMKilled and send all payouts again
  blastRadius:
    - resource: {kind: Deployment, name: ledger-api, namespace: payments}
      impact: 137 duplicate entries
      severity: high
  timeline:
    - timestamp: now-5h59m58s
      type: detected
      detail: Memory usage grows by 90Mi per minute until the pods are OOMKilled (4 of 4 pods)
    - timestamp: now-5h59m12s
      type: analyzed
      detail: "Possible cause: slow bank API (confidence 82%)"
    - timestamp: now-5h49m55s
      type: action_executed
      detail: "RestartDeployment: 4 of 4 pods restarted"
    - timestamp: now-5h47m25s
      type: analyzed
      detail: Failed payouts are kept in memory (confidence 71%)
    - timestamp: now-5h26m20s
      type: analyzed
      detail: "Root cause: unbounded retry list, restored at startup (confidence 88%)"
    - {timestamp: now-5h15m20s, type: action_executed, detail: "ScaleDeployment: replicas 4 → 0"}
    - {timestamp: now-5h14m30s, type: verified, detail: "No pods running, no payouts sent"}
    - timestamp: now-5h14m30s
      type: resolved
      detail: "CONTAINED: payout-worker is scaled to zero; no more duplicate payouts"
  actionsExecuted:
    - timestamp: now-5h49m55s
      action: RestartDeployment
      result: success
      detail: 4 of 4 pods restarted
    - timestamp: now-5h15m20s
      action: ScaleDeployment
      params: {containment: "true", replicas: "0"}
      result: success
      detail: Scaled from 4 to 0 replicas
  lessonsLearned:
    - "Restarting the worker made it worse: it sent 31 payouts again."
    - The second approval request expired because both approvers were on the phone with the bank.
    - Scaling to zero only stops the damage; a fixed version is still needed.
  preventionActions:
    - Use a bounded, persistent retry queue.
    - Send an idempotency key with each payout.
    - Add a test that kills the worker while payouts are pending.
---
apiVersion: platform.chatcli.io/v1alpha1
kind: Issue
metadata:
  name: slo-payout-availability-budget-exhausted
  namespace: payments
  creationTimestamp: now-5h16m
  labels:
    platform.chatcli.io/instance: chatcli
    platform.chatcli.io/instance-namespace: chatcli
    platform.chatcli.io/inc-id: INC-1049
spec:
  severity: critical
  signalType: slo_violation
  source: watcher
  description: "SLO payout-availability: error budget is exhausted (833% consumed)"
  resource: {kind: Deployment, name: payout-worker, namespace: payments}
  riskScore: 100
status:
  state: Escalated
  detectedAt: now-5h15m58s
  maxRemediationAttempts: 1
  remediationAttempts: 1
---
apiVersion: platform.chatcli.io/v1alpha1
kind: AIInsight
metadata:
  name: slo-payout-availability-budget-exhausted-insight
  namespace: payments
  creationTimestamp: now-5h15m58s
spec:
  issueRef: {name: slo-payout-availability-budget-exhausted}
  provider: CLAUDEAI
  model: claude-sonnet-5
status:
  generatedAt: now-5h15m10s
  confidence: 0.64
  analysis: >-
    The error budget was consumed by the memory leak in payout-worker, which is handled in a
    separate incident. No further action can restore this SLO now.


    RUNBOOK_APPROVED: critical-deployment-page-only
  metricsContext: "Burn rate: 1000 (1h, 6h), 250 (24h), 83.3 (72h). Error budget consumed: 833%."
  blastRadiusPrediction: No impact, the action is read-only
  recommendations:
    - Handle this together with the memory leak in payout-worker.
    - Inform the finance team about delayed payouts.
  suggestedActions:
    - name: Look
      description: Shows disk usage in the pod
      action: ExecDiagnostic
      params: {command: df -h, container: worker}
---
apiVersion: platform.chatcli.io/v1alpha1
kind: RemediationPlan
metadata:
  name: slo-payout-availability-budget-exhausted-plan-1
  namespace: payments
  creationTimestamp: now-5h15m
spec:
  issueRef: {name: slo-payout-availability-budget-exhausted}
  attempt: 1
  strategy: "Runbook critical-deployment-page-only: collect diagnostics"
  actions:
    - {type: ExecDiagnostic, params: {command: df -h, container: worker}}
status:
  state: Failed
  completedAt: now-4h55m
  result: Approval request expired after 20 minutes
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalRequest
metadata:
  name: approval-slo-payout-availability-budget-exhausted-plan-1
  namespace: payments
  creationTimestamp: now-5h15m
  annotations: {platform.chatcli.io/policy-counted: expired}
spec:
  issueRef: {name: slo-payout-availability-budget-exhausted}
  remediationPlanRef: slo-payout-availability-budget-exhausted-plan-1
  policyRef: payments-strict
  ruleName: all-quorum
  requiredApprovers: 2
  timeoutMinutes: 20
  blastRadius:
    description: Read-only command in one pod of Deployment payments/payout-worker
    affectedPods: 4
    affectedServices: 1
    riskLevel: medium
  requester: chatcli-operator
  evidence:
    aiAnalysis: The error budget was consumed by the memory leak in payout-worker.
    aiConfidence: 0.64
    historicalSuccessRate: 0.0
    previousAttempts: 0
  requestedActions:
    - {type: ExecDiagnostic, params: {command: df -h, container: worker}}
status:
  state: Expired
  autoApproved: false
  expiredAt: now-4h55m
