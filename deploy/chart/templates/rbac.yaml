{{- $name := include "opsdeck.name" . }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "opsdeck.metadata" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "opsdeck.metadata" . | nindent 2 }}
rules:
  # API keys.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ include "opsdeck.keySecret" . }}]
    verbs: [get{{ if not .Values.apiKeys.existingSecret }}, patch{{ end }}]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [chatcli-operator-config]
    verbs: [get]
  # Elects the pod that runs the controllers, and checks whether the ChatCLI operator runs.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ $name }}-diagnosis]
    verbs: [get, patch]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [chatcli-operator-lock]
    verbs: [get]
  # The copy of the freezes for `opsdeck fix`.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ $name }}-fixes.{{ .Release.Namespace }}.freezes]
    verbs: [get, patch]
  # The state of the notification channels.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $name }}-notifications]
    verbs: [get, patch]
  # Audit events that are not created yet.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $name }}-audit]
    verbs: [get, patch]
  # The key that signs fixes and records, and the freezes.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $name }}-fixes]
    verbs: [get, patch]
  {{- if .Values.permissions.diagnosis }}
  # Changes and healthy states.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      {{- range until 24 }}
      - {{ $name }}-memory-{{ . }}
      {{- end }}
    verbs: [get, patch]
  {{- end }}
  {{- with (.Values.fleet).secrets }}
  {{- $_ := required "fleet.secrets needs clusterName, which tells this cluster from the others" $.Values.clusterName }}
  # Kubeconfigs of other clusters.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson . }}
    verbs: [get]
  {{- end }}
  {{- with (.Values.gitops).secrets }}
  # Tokens for pull requests and issues.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: {{ toJson . }}
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "opsdeck.metadata" . | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
{{- /* The namespaces of each file of rules. An empty list stands for the whole cluster. */}}
{{- $scopes := dict }}
{{- /* Opsdeck's namespace has the incidents about nodes. */}}
{{- $withOwn := list }}
{{- with .Values.watchNamespaces }}
{{- $withOwn = append . $.Release.Namespace | uniq }}
{{- end }}
{{- $needs := dict "approvals" "console" "configMaps" "diagnosis" "secretMetadata" "diagnosis" "allGroups" "diagnosis" }}
{{- range $value, $granted := omit .Values.permissions "remediation" "remediationNamespaces" "remediationGroups" "argoSyncNamespaces" "instances" "chaos" "codeFixes" }}
{{- if and $granted (get $.Values.permissions (get $needs $value | default $value)) }}
{{- $_ := set $scopes (kebabcase $value) (has $value (list "configMaps" "secretMetadata" "allGroups") | ternary $.Values.watchNamespaces $withOwn) }}
{{- end }}
{{- end }}
{{- if or (.Values.retention).incidents (.Values.retention).auditEvents }}
{{- $_ := set $scopes "retention" $withOwn }}
{{- end }}
{{- $fixed := include "opsdeck.remediationNamespaces" . | fromJsonArray }}
{{- if or (empty $fixed) (has "*" $fixed) }}
{{- $fixed = .Values.watchNamespaces }}
{{- end }}
{{- if ne (include "opsdeck.remediation" .) "none" }}
{{- $_ := set $scopes "remediation-workloads" $fixed }}
{{- end }}
{{- if and .Values.permissions.argoSyncNamespaces (ne (.Values.permissions.remediation | default "none") "none") }}
{{- $_ := set $scopes "argo-sync" (uniq .Values.permissions.argoSyncNamespaces) }}
{{- end }}
{{- if eq (include "opsdeck.remediation" .) "configmaps" }}
{{- $_ := set $scopes "remediation-configmaps" $fixed }}
{{- end }}
{{- if eq (include "opsdeck.remediation" .) "all" }}
{{- $_ := set $scopes "remediation-all" $fixed }}
{{- $_ := set $scopes "remediation-nodes" list }}
{{- if not $fixed }}
{{- $_ := set $scopes "remediation-admission" list }}
{{- end }}
{{- if .Values.permissions.remediationGroups }}
{{- $_ := set $scopes "remediation-groups" $fixed }}
{{- end }}
{{- end }}
{{- with .Values.permissions.chaos }}
{{- $_ := set $scopes "chaos" (uniq .) }}
{{- end }}
{{- if .Values.permissions.codeFixes }}
{{- $_ := set $scopes "code-fixes" (list (include "opsdeck.workNamespace" .)) }}
{{- end }}
{{- $watchers := include "opsdeck.watchers" . | fromJson }}
{{- with .Values.permissions.instances }}
{{- $_ := set $scopes "instances" (uniq .) }}
{{- $_ := set $scopes "instances-cluster" list }}
{{- end }}
{{- with $watchers.targets }}
{{- $_ := set $scopes "instances-binding" (has "*" . | ternary list .) }}
{{- end }}
{{- /* A rule with an empty list of names would cover all bindings. */}}
{{- if $watchers.removable }}
{{- $_ := set $scopes "instances-cleanup" list }}
{{- end }}
{{- range $permission, $namespaces := $scopes }}
{{- $bindingNames := eq $permission "instances-cleanup" | ternary $watchers.removable $watchers.bindings | toJson }}
{{- $role := printf "%s:%s" (include "opsdeck.clusterName" $) $permission }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels: {{- include "opsdeck.labels" $ | nindent 4 }}
rules:
  {{- $.Files.Get (printf "files/%s-rules.yaml" $permission) | replace "[BINDING_NAMES]" $bindingNames | replace "[API_GROUPS]" (toJson $.Values.permissions.remediationGroups) | nindent 2 }}
{{- range $namespaces | default (list "") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ empty . | ternary "ClusterRoleBinding" "RoleBinding" }}
metadata:
  name: {{ $role }}
  {{- with . }}
  namespace: {{ quote . }}
  {{- end }}
  labels: {{- include "opsdeck.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
{{- end }}
