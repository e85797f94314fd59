{{- with include "opsdeck.channels" . | fromJson }}
{{- $rules := dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "opsdeck.name" $ }}-slack-channels
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "opsdeck.labels" $ | nindent 4 }}
type: Opaque
data:
  {{- range $name, $channel := . }}
  {{- if ($channel).type }}
  {{- $_ := set $rules $name $channel }}
  {{- else if $channel }}
  {{- if or (eq $name "slack") (eq (empty .webhookUrl) (empty .secretName)) }}
  {{- fail (printf "notifications.slack.channels.%s needs either webhookUrl or secretName, and another name than slack." $name) }}
  {{- end }}
  {{- $_ := set $rules $name (omit $channel "webhookUrl" "secretName") }}
  {{- with .webhookUrl }}
  {{ $name }}.url: {{ b64enc . }}
  {{- end }}
  {{- end }}
  {{- end }}
  channels.yaml: {{ toJson $rules | b64enc }}
{{- end }}
