{{- /* The roles have the rights that the operator's chart gives them, so bindings keep their meaning. */}}
{{- if .Values.chatcliRoles }}
{{- $records := list "aiinsights" "anomalies" "approvalrequests" "auditevents" "incidentslas" "issues" "postmortems" "remediationplans" "servicelevelobjectives" }}
{{- $others := list "approvalpolicies" "chaosexperiments" "clusterregistrations" "escalationpolicies" "instances" "notificationpolicies" "sourcerepositories" }}
{{- $statuses := list }}
{{- range concat $records $others }}
{{- $statuses = append $statuses (printf "%s/status" .) }}
{{- end }}
{{- $read := "get, list, watch" }}
{{- $edit := "get, list, watch, patch, update" }}
{{- $manage := "get, list, watch, create, patch, update, delete" }}
{{- $roles := dict
  "viewer" (dict $read (append $records "runbooks"))
  "operator" (dict $read (append $records "runbooks") $edit (list "approvalrequests" "issues" "postmortems"))
  "admin" (dict $edit $records $manage (list "incidentslas" "notificationpolicies" "runbooks" "servicelevelobjectives"))
  "superadmin" (dict $manage (append (concat $records $others) "runbooks") "get, patch, update" $statuses) }}
{{- range $name, $rules := $roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: chatcli-role-{{ $name }}
  labels: {{- include "opsdeck.labels" $ | nindent 4 }}
rules:
  {{- range $verbs, $resources := $rules }}
  - apiGroups: [platform.chatcli.io]
    resources: {{ toJson $resources }}
    verbs: [{{ $verbs }}]
  {{- end }}
{{- end }}
{{- end }}
