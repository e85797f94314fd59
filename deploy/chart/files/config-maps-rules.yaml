# Opsdeck remembers the values of ConfigMaps, and searches them for host names.
- apiGroups: [""]
  resources: [configmaps]
  verbs: [get, list, watch]
