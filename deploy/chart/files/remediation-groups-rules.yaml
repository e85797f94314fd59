# Fixes of the custom resources of the listed API groups.
- apiGroups: [API_GROUPS]
  resources: ["*"]
  verbs: [get, list, watch, patch]
