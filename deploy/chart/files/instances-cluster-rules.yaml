# In the whole cluster: finds the bindings of an Instance, also those that are no longer allowed.
- apiGroups: [rbac.authorization.k8s.io]
  resources: [clusterrolebindings, rolebindings]
  verbs: [get, list, watch]
