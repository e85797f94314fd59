# Evictions respect disruption budgets.
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
# Stress pods.
- apiGroups: [""]
  resources: [pods]
  verbs: [create, delete]
# The signed record.
- apiGroups: [platform.chatcli.io]
  resources: [chaosexperiments]
  verbs: [patch]
# The requests of runs that the record no longer has.
- apiGroups: [platform.chatcli.io]
  resources: [approvalrequests]
  verbs: [delete]
