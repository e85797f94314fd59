# Policies: approval, notification, escalation and SLA.
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalPolicy
metadata: {name: shop-changes, namespace: shop, creationTimestamp: now-96d}
spec:
  enabled: true
  defaultMode: manual
  rules:
    - name: rollback-quorum
      match:
        actionTypes: [RollbackDeployment, RollbackStatefulSet, RollbackDaemonSet, HelmRollback]
        severities: [critical, high]
      mode: quorum
      requiredApprovers: 2
      timeoutMinutes: 720
    - name: resources-auto
      match:
        actionTypes: [AdjustResources, RestartDeployment, AdjustHPA]
      mode: auto
      requiredApprovers: 1
      timeoutMinutes: 30
      autoApproveConditions:
        historicalSuccessRate: 0.75
        maxSeverity: critical
        minConfidence: 0.85
    - {name: default, match: {}, mode: manual, requiredApprovers: 1, timeoutMinutes: 45}
status:
  totalApproved: 11
  totalAutoApproved: 23
  totalExpired: 1
  totalRejected: 2
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalPolicy
metadata: {name: payments-strict, namespace: payments, creationTimestamp: now-118d}
spec:
  enabled: true
  defaultMode: manual
  rules:
    - name: storage-window
      match:
        actionTypes: [ResizePVC, RecreateStatefulSetPVC]
      mode: manual
      requiredApprovers: 1
      timeoutMinutes: 60
      changeWindow:
        allowedDays: [Monday, Tuesday, Wednesday, Thursday, Friday]
        endHour: 18
        startHour: 6
        timezone: Europe/Berlin
    - {name: all-quorum, match: {}, mode: quorum, requiredApprovers: 2, timeoutMinutes: 20}
status:
  totalApproved: 9
  totalAutoApproved: 0
  totalExpired: 4
  totalRejected: 3
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalPolicy
metadata: {name: edge-secrets, namespace: edge, creationTimestamp: now-140d}
spec:
  enabled: true
  defaultMode: manual
  rules:
    - name: secrets-manual
      match:
        actionTypes: [RotateSecret]
      mode: manual
      requiredApprovers: 1
      timeoutMinutes: 240
status:
  totalApproved: 5
  totalAutoApproved: 0
  totalExpired: 0
  totalRejected: 1
---
apiVersion: platform.chatcli.io/v1alpha1
kind: ApprovalPolicy
metadata: {name: staging-open, namespace: staging, creationTimestamp: now-80d}
spec:
  enabled: false
  defaultMode: manual
  rules:
    - {name: everything, match: {}, mode: auto, requiredApprovers: 1, timeoutMinutes: 30}
status:
  totalApproved: 0
  totalAutoApproved: 0
  totalExpired: 0
  totalRejected: 0
---
apiVersion: platform.chatcli.io/v1alpha1
kind: IncidentSLA
metadata: {name: sla-critical, namespace: chatcli-system, creationTimestamp: now-120d}
spec:
  severity: critical
  businessHoursOnly: false
  resolutionTime: 1h
  responseTime: 5m
status:
  activeViolations: 0
  averageResolutionTime: 18m37s
  averageResponseTime: 44s
  compliancePercentage: 88.9
  lastViolationAt: now-19d
  totalIssuesTracked: 9
  totalViolations: 1
---
apiVersion: platform.chatcli.io/v1alpha1
kind: IncidentSLA
metadata: {name: sla-high, namespace: chatcli-system, creationTimestamp: now-120d}
spec:
  severity: high
  businessHoursOnly: false
  resolutionTime: 2h
  responseTime: 15m
status:
  activeViolations: 0
  averageResolutionTime: 41m12s
  averageResponseTime: 48s
  compliancePercentage: 90.5
  lastViolationAt: now-1d20m
  recentViolations:
    - type: resolution
      elapsed: 2h40m
      issueName: edge-proxy-certificate-expiring
      threshold: 2h
      violatedAt: now-1d20m
  totalIssuesTracked: 21
  totalViolations: 2
---
apiVersion: platform.chatcli.io/v1alpha1
kind: IncidentSLA
metadata: {name: sla-medium, namespace: chatcli-system, creationTimestamp: now-120d}
spec:
  severity: medium
  businessHours:
    endHour: 18
    startHour: 9
    timezone: Europe/Berlin
    workDays: [Monday, Tuesday, Wednesday, Thursday, Friday]
  businessHoursOnly: true
  resolutionTime: 1d
  responseTime: 1h
status:
  activeViolations: 0
  averageResolutionTime: 22m5s
  averageResponseTime: 51s
  compliancePercentage: 97.1
  lastViolationAt: now-26d
  totalIssuesTracked: 34
  totalViolations: 1
---
apiVersion: platform.chatcli.io/v1alpha1
kind: IncidentSLA
metadata: {name: sla-low, namespace: chatcli-system, creationTimestamp: now-120d}
spec:
  severity: low
  businessHoursOnly: false
  resolutionTime: 3d
  responseTime: 4h
status:
  activeViolations: 0
  averageResolutionTime: 55m40s
  averageResponseTime: 1m3s
  compliancePercentage: 100.0
  totalIssuesTracked: 18
  totalViolations: 0
---
apiVersion: platform.chatcli.io/v1alpha1
kind: EscalationPolicy
metadata: {name: oncall-ladder, namespace: chatcli-system, creationTimestamp: now-120d}
spec:
  enabled: true
  defaultPolicy: true
  levels:
    - name: On-call
      timeoutMinutes: 15
      notifyChannels: [pager]
      repeatIntervalMinutes: 5
      targets:
        - {name: sre-primary, type: oncall}
    - name: Team
      timeoutMinutes: 30
      notifyChannels: [pager, slack-incidents]
      repeatIntervalMinutes: 10
      targets:
        - {name: sre, type: team}
        - {name: "#sre-incidents", type: channel}
    - name: Head of platform
      timeoutMinutes: 60
      notifyChannels: [pager]
      repeatIntervalMinutes: 30
      targets:
        - {name: head-of-platform, type: user}
  severities: [critical, high, medium, low]
status:
  activeEscalations:
    - acknowledgedAt: now-23m
      acknowledgedBy: operator
      currentLevel: 0
      escalatedAt: now-27m55s
      issueName: worker-eu-07-node-not-ready
    - currentLevel: 2
      escalatedAt: now-4h9m55s
      issueName: slo-payout-availability-budget-exhausted
  totalEscalations: 14
---
apiVersion: platform.chatcli.io/v1alpha1
kind: NotificationPolicy
metadata: {name: sre-main, namespace: chatcli-system, creationTimestamp: now-120d}
spec:
  enabled: true
  channels:
    - name: slack-incidents
      type: slack
      config:
        channel: "#sre-incidents"
        webhook_url: https://hooks.slack.example/services/T000/B000/demo
    - name: pager
      type: pagerduty
      config: {routing_key: demo-routing-key, base_url: "https://events.pagerduty.example"}
  rules:
    - {name: critical-and-high, channels: [slack-incidents, pager], severities: [critical, high]}
    - {name: escalations, channels: [slack-incidents, pager], states: [Escalated, Contained]}
  templates: {issue_created: "{{severity}}: {{resource}} in {{namespace}}: {{description}}"}
  throttle: {deduplicationWindow: 5m, groupingWindow: 1m, maxPerHour: 30}
status:
  conditions:
    - status: "True"
      type: Ready
      lastTransitionTime: now-5h13m
      reason: DeliverySucceeded
      message: The last notification was delivered
  failedCount: 2
  lastNotifiedAt: now-27m53s
  recentDeliveries:
    - {channel: slack-incidents, sentAt: now-27m53s, success: true}
    - {channel: pager, sentAt: now-27m54s, success: true}
    - {channel: pager, sentAt: now-4h9m51s, success: true}
    - channel: slack-incidents
      error: "POST https://hooks.slack.example/services/T000/B000/demo: 429 Too Many Requests"
      sentAt: now-5h14m
      success: false
  totalSent: 64
---
apiVersion: platform.chatcli.io/v1alpha1
kind: NotificationPolicy
metadata: {name: finance-mail, namespace: payments, creationTimestamp: now-44d}
spec:
  enabled: true
  channels:
    - name: finance
      type: email
      config:
        from: incidents@pay.example
        smtp_host: mail.pay.example
        smtp_port: "465"
        smtp_timeout: 30s
        smtp_tls: implicit
        to: finance-ops@pay.example
      secretRef: {name: finance-smtp}
  rules:
    - {name: payments, channels: [finance], namespaces: [payments], severities: [critical, high]}
  throttle: {deduplicationWindow: 30m, maxPerHour: 10}
status:
  conditions:
    - status: "False"
      type: Ready
      lastTransitionTime: now-5h5m20s
      reason: DeliveryFailed
      message: "Channel finance: connection refused"
  failedCount: 5
  lastNotifiedAt: now-2h15m20s
  recentDeliveries:
    - channel: finance
      error: "dial tcp 10.60.4.25:465: connection refused"
      sentAt: now-2h15m20s
      success: false
    - channel: finance
      error: "dial tcp 10.60.4.25:465: connection refused"
      sentAt: now-5h5m20s
      success: false
  totalSent: 3
