# ArgoSyncApp writes the field `operation`. RBAC cannot limit a patch to that field.
- apiGroups: [argoproj.io]
  resources: [applications]
  verbs: [get, patch]
