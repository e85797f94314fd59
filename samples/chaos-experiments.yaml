# Chaos experiments in every state.
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ChaosExperiment
metadata: {name: cart-pod-kill, namespace: staging, creationTimestamp: now-5h1m}
spec:
  enabled: true
  experimentType: pod_kill
  parameters: {count: "2"}
  postExperiment: {recoveryTimeout: 5m, runRemediationTest: true, verifyRecovery: true}
  safetyChecks:
    abortOnIssueDetected: false
    allowedNamespaces: [staging]
    maxConcurrentExperiments: 1
    minHealthyPods: 2
    requireApproval: false
  target: {kind: Deployment, name: cart-service, namespace: staging}
  duration: 2m
status:
  state: Completed
  startedAt: now-5h40s
  completedAt: now-4h57m55s
  result: 2 pods killed; all replicas ready again after 45.1s
  podsAffected: 2
  recoveryTime: 45.1s
  recoveryVerified: true
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ChaosExperiment
metadata: {name: search-memory, namespace: staging, creationTimestamp: now-2m20s}
spec:
  enabled: true
  experimentType: memory_stress
  parameters: {bytes: 256Mi, workers: "2"}
  postExperiment: {recoveryTimeout: 5m, verifyRecovery: true}
  safetyChecks:
    abortOnIssueDetected: false
    allowedNamespaces: [staging]
    maxConcurrentExperiments: 1
    minHealthyPods: 2
    requireApproval: false
  target: {kind: Deployment, name: search-api, namespace: staging}
  duration: 5m
status:
  state: Running
  startedAt: now-2m
  podsAffected: 2
  recoveryVerified: false
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ChaosExperiment
metadata: {name: ledger-pod-failure, namespace: staging, creationTimestamp: now-7m30s}
spec:
  enabled: true
  experimentType: pod_failure
  parameters: {count: "1"}
  postExperiment: {recoveryTimeout: 5m, verifyRecovery: true}
  safetyChecks:
    abortOnIssueDetected: true
    allowedNamespaces: [staging]
    maxConcurrentExperiments: 1
    minHealthyPods: 2
    requireApproval: true
  target: {kind: StatefulSet, name: ledger-db, namespace: staging}
  duration: 3m
status:
  state: Pending
  result: Waiting for approval chaos-ledger-pod-failure
  podsAffected: 0
  recoveryVerified: false
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalRequest
metadata:
  name: chaos-ledger-pod-failure
  namespace: staging
  creationTimestamp: now-7m29s
  labels: {platform.chatcli.io/chaos-experiment: ledger-pod-failure}
spec:
  issueRef: {name: chaos-experiment-ledger-pod-failure}
  remediationPlanRef: ledger-pod-failure
  policyRef: chaos-safety
  ruleName: chaos-experiment-approval
  requiredApprovers: 1
  timeoutMinutes: 720
  blastRadius:
    description: >-
      pod_failure on StatefulSet staging/ledger-db: 1 of 3 pods unavailable for 3 minutes
    affectedPods: 1
    affectedServices: 0
    riskLevel: high
  requester: chaos-controller
  requestedActions:
    - type: Custom
      params:
        count: "1"
        experiment: ledger-pod-failure
        experimentType: pod_failure
        target: StatefulSet staging/ledger-db
        duration: 3m
status:
  state: Pending
  autoApproved: false
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ChaosExperiment
metadata: {name: cart-cpu, namespace: staging, creationTimestamp: now-4d22h30m30s}
spec:
  enabled: true
  experimentType: cpu_stress
  parameters: {cores: "2", loadPercent: "80"}
  postExperiment: {recoveryTimeout: 5m, verifyRecovery: true}
  safetyChecks:
    abortOnIssueDetected: true
    allowedNamespaces: [staging]
    maxConcurrentExperiments: 1
    minHealthyPods: 2
  target: {kind: Deployment, name: cart-service, namespace: staging}
  duration: 10m
status:
  state: Aborted
  startedAt: now-4d22h30m
  completedAt: now-4d22h26m18s
  result: "Aborted: a new incident was detected on Deployment staging/cart-service"
  podsAffected: 2
  recoveryVerified: false
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ChaosExperiment
metadata: {name: edge-delay, namespace: staging, creationTimestamp: now-8d}
spec:
  enabled: true
  experimentType: network_delay
  parameters: {latency: 200ms}
  postExperiment: {recoveryTimeout: 5m, verifyRecovery: true}
  safetyChecks:
    abortOnIssueDetected: false
    allowedNamespaces: [staging]
    maxConcurrentExperiments: 1
    minHealthyPods: 2
    requireApproval: false
  target: {kind: Deployment, name: edge-proxy, namespace: staging}
  duration: 5m
status:
  state: Failed
  completedAt: now-8d
  result: Experiment type network_delay is not supported
  podsAffected: 0
  recoveryVerified: false
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ChaosExperiment
metadata: {name: cart-disk-dry, namespace: staging, creationTimestamp: now-5d20h40m}
spec:
  enabled: true
  dryRun: true
  experimentType: disk_stress
  parameters: {size: 512Mi, workers: "1"}
  postExperiment: {recoveryTimeout: 5m, verifyRecovery: true}
  safetyChecks:
    abortOnIssueDetected: false
    allowedNamespaces: [staging]
    maxConcurrentExperiments: 1
    minHealthyPods: 2
    requireApproval: false
  target: {kind: Deployment, name: cart-service, namespace: staging}
  duration: 2m
status:
  state: Completed
  startedAt: now-5d20h39m59s
  completedAt: now-5d20h39m58s
  result: "Dry run: would fill 512Mi of disk in 5 pods of Deployment staging/cart-service"
  podsAffected: 0
  recoveryVerified: false
