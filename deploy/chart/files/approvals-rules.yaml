# The decision, and the annotation that it was counted.
- apiGroups: [platform.chatcli.io]
  resources: [approvalrequests, approvalrequests/status]
  verbs: [patch]
# The totals of the policy, and the annotations of the plan that waits for the decision.
- apiGroups: [platform.chatcli.io]
  resources: [approvalpolicies/status, remediationplans]
  verbs: [patch]
# The answer to a vote by annotation.
- apiGroups: [""]
  resources: [events]
  verbs: [create]
