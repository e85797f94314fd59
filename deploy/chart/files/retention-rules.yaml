# Closed incidents with the objects that belong to them, and old audit events.
- apiGroups: [platform.chatcli.io]
  resources: [aiinsights, anomalies, approvalrequests, auditevents, issues, remediationplans]
  verbs: [delete]
