{{- if not .Values.apiKeys.existingSecret }}
# The server stores the first admin key here. The chart sets no data, so upgrades keep it.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "opsdeck.keySecret" . }}
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
type: Opaque
{{- end }}
