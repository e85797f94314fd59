# In the namespace of the coding agents. Opsdeck stops a Job by shortening its deadline.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [create, list, patch]
# The status of a pod has its exit code and the end of its log.
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
