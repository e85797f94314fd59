# Of Secrets, Opsdeck requests only metadata. RBAC has no such limit: this rule also allows reading
# the values. The values of ConfigMaps are remembered, and searched for host names.
- apiGroups: [""]
  resources: [configmaps, secrets]
  verbs: [list, watch]
