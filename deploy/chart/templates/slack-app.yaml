{{- with (.Values.notifications).slackApp }}
{{- if .secretName }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "opsdeck.name" $ }}-slack-app
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "opsdeck.labels" $ | nindent 4 }}
data:
  channel: {{ required "The Slack app needs a channel: set notifications.slackApp.channel." .channel | quote }}
  users.yaml: {{ .users | default list | toYaml | quote }}
{{- else if or .channel .users }}
{{- fail "The Slack app needs its tokens: set notifications.slackApp.secretName." }}
{{- end }}
{{- end }}
