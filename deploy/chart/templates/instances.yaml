{{- $instances := .Values.instances | default dict }}
{{- if .Values.permissions.instances }}
{{- include "opsdeck.checkDroppedWatchers" . }}
{{- end }}
{{- if and .Values.permissions.instances (dig "createWatcherRole" true $instances) }}
{{- /* Only explains a conflict. The manifests never depend on the cluster. */}}
{{- with lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "chatcli-watcher" }}
{{- $owner := .metadata.annotations | default dict }}
{{- if or (ne (get $owner "meta.helm.sh/release-name") $.Release.Name) (ne (get $owner "meta.helm.sh/release-namespace") $.Release.Namespace) }}
{{- fail "The ClusterRole chatcli-watcher exists, and belongs to the ChatCLI operator or another release: set instances.createWatcherRole=false to use it." }}
{{- end }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: chatcli-watcher
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
  # Instances keep running when the release is uninstalled.
  annotations: {helm.sh/resource-policy: keep}
rules:
  {{- .Files.Get "files/instances-watcher-rules.yaml" | nindent 2 }}
{{- end }}
{{- if and $instances.aiops $instances.aiopsSecrets }}
{{- $role := printf "%s:aiops-secrets" (include "opsdeck.clusterName" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $role }}
  namespace: {{ dir $instances.aiops | quote }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson $instances.aiopsSecrets }}
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $role }}
  namespace: {{ dir $instances.aiops | quote }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $role | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ include "opsdeck.name" . }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
