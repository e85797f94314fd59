# The server keeps an audit event here until it has created it, so that a kill cannot lose it.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "opsdeck.name" . }}-audit
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
type: Opaque
