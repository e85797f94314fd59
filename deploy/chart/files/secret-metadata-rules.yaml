# With this rule, Opsdeck requests only the metadata of Secrets. RBAC has no such limit: the rule also
# allows reading the values. The values of ConfigMaps are remembered, and searched for host names.
- apiGroups: [""]
  resources: [configmaps, secrets]
  verbs: [list, watch]
