# The server stores the key that signs fixes and records here, and the freezes. The chart sets no
# data, so upgrades keep both.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "opsdeck.name" . }}-fixes
  namespace: {{ quote .Release.Namespace }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
type: Opaque
