{{- $name := include "opsdeck.name" . }}
# The server stores here since when each channel is on, and its last delivery. The chart sets no
# data, so upgrades keep both.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-notifications
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
type: Opaque
{{- $role := printf "%s:channel-secrets" (include "opsdeck.clusterName" .) }}
{{- range $namespace, $secrets := include "opsdeck.channelSecrets" . | fromJson }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $role }}
  namespace: {{ quote $namespace }}
  labels: {{- include "opsdeck.labels" $ | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson $secrets }}
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $role }}
  namespace: {{ quote $namespace }}
  labels: {{- include "opsdeck.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $role | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
