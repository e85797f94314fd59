{{- with ((.Values.notifications).slack).webhookUrl }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "opsdeck.name" $ }}-slack-webhook
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "opsdeck.labels" $ | nindent 4 }}
type: Opaque
data:
  url: {{ b64enc . }}
{{- end }}
