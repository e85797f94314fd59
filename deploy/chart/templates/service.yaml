apiVersion: v1
kind: Service
metadata:
  {{- include "opsdeck.metadata" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "opsdeck.selector" . | nindent 4 }}
  ports:
    - {name: http, port: {{ .Values.service.port }}, targetPort: http{{ if include "opsdeck.tlsSecret" . }}, appProtocol: https{{ end }}}
