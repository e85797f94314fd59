{{- $metadata := include "opsdeck.metadata" . | fromYaml }}
{{- $_ := set $metadata "labels" (merge $metadata.labels .Values.monitoring.labels) }}
{{- $job := printf "%s/%s" .Release.Namespace (include "opsdeck.name" .) }}
{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "opsdeck.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - {{ include "opsdeck.metricsEndpoint" . | indent 6 | trim }}
{{- end }}
{{- if .Values.monitoring.serviceMonitor }}
---
# The metrics have their own Service, because the main one can be public.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "opsdeck.name" . }}-metrics
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "opsdeck.labels" . | nindent 4 }}
    app.kubernetes.io/component: metrics
spec:
  clusterIP: None
  selector: {{- include "opsdeck.selector" . | nindent 4 }}
  ports:
    - {name: metrics, port: 8080, targetPort: metrics}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "opsdeck.selector" . | nindent 6 }}
      app.kubernetes.io/component: metrics
  endpoints:
    - {{ include "opsdeck.metricsEndpoint" . | indent 6 | trim }}
      # The alerts select the job name that a PodMonitor sets.
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  {{- .Files.Get "files/alerts.yaml" | replace "$JOB" $job | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "opsdeck.name" . }}-dashboard
  namespace: {{ quote .Release.Namespace }}
  labels: {{- merge (dict "grafana_dashboard" "1") $metadata.labels | toYaml | nindent 4 }}
data:
  {{ include "opsdeck.name" . }}.json: |
    {{- .Files.Get "files/dashboard.json" | replace `"uid": "opsdeck"` (printf `"uid": %q` (sha1sum $job)) | nindent 4 }}
{{- end }}
