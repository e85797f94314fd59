{{- if .Values.extraCaBundle }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "opsdeck.name" . }}-ca
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
data:
  ca.crt: {{ .Values.extraCaBundle | quote }}
{{- end }}
