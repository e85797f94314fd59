{{- if .Values.rules }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "opsdeck.name" . }}-rules
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
data:
  rules.yaml: {{ toYaml .Values.rules | quote }}
{{- end }}
