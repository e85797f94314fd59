{{- if include "opsdeck.groups" . | fromJsonArray }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "opsdeck.name" . }}-groups
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
data:
  groups.yaml: {{ include "opsdeck.groups" . | fromJsonArray | toYaml | quote }}
{{- end }}
