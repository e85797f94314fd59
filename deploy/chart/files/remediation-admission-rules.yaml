# Fixes of admission. A webhook reaches every namespace, so these rights are granted only if fixes
# are allowed in all namespaces.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get, patch]
- apiGroups: [admissionregistration.k8s.io]
  resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  verbs: [get, create, patch, delete]
