# In each namespace that an Instance may watch, or in the whole cluster for `*`.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterrolebindings, rolebindings]
  resourceNames: [BINDING_NAMES]
  verbs: [create, patch, delete]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterroles]
  resourceNames: [chatcli-watcher]
  verbs: [bind]
