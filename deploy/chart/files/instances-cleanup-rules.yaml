# In the whole cluster: removes the binding of the ChatCLI operator, and those of earlier targets.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterrolebindings, rolebindings]
  resourceNames: [BINDING_NAMES]
  verbs: [delete]
