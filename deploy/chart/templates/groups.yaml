{{- if (.Values.oidc).issuer }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "opsdeck.name" . }}-groups
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
data:
  groups.yaml: {{ toYaml .Values.oidc.groups | quote }}
{{- end }}
