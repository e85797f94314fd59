# Built-in objects. Secrets and ConfigMaps have a role of their own.
- apiGroups: [""]
  resources:
    - events
    - namespaces
    - nodes
    - persistentvolumeclaims
    - persistentvolumes
    - pods
    - replicationcontrollers
    - resourcequotas
    - serviceaccounts
    - services
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
- apiGroups: [apps]
  resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
  verbs: [get, list, watch]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [get, list, watch]
- apiGroups: [autoscaling]
  resources: [horizontalpodautoscalers]
  verbs: [get, list, watch]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch]
- apiGroups: [networking.k8s.io]
  resources: [ingressclasses, ingresses, networkpolicies]
  verbs: [get, list, watch]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [get, list, watch]
- apiGroups: [metrics.k8s.io]
  resources: [nodes, pods]
  verbs: [list]
# Only the changes of these kinds are used.
- apiGroups: [""]
  resources: [limitranges]
  verbs: [get, list, watch]
- apiGroups: [admissionregistration.k8s.io]
  resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  verbs: [get, list, watch]
# APIServices, and the custom resources of well-known controllers.
- apiGroups:
    - acme.cert-manager.io
    - apiregistration.k8s.io
    - argoproj.io
    - cert-manager.io
    - external-secrets.io
    - gateway.networking.k8s.io
    - helm.toolkit.fluxcd.io
    - image.toolkit.fluxcd.io
    - kustomize.toolkit.fluxcd.io
    - notification.toolkit.fluxcd.io
    - source.extensions.fluxcd.io
    - source.toolkit.fluxcd.io
  resources: ["*"]
  verbs: [list, watch]
# The metrics of Traefik name these routes. Its other kinds can contain credentials.
- apiGroups: [traefik.containo.us, traefik.io]
  resources: [ingressroutes]
  verbs: [list, watch]
# Proposed fixes. The rights to apply them have roles of their own.
- apiGroups: [platform.chatcli.io]
  resources: [approvalrequests, remediationplans]
  verbs: [create, patch]
- apiGroups: [platform.chatcli.io]
  resources: [remediationplans/status]
  verbs: [patch]
