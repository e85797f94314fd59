{{- define "opsdeck.name" -}}
{{- $default := contains "opsdeck" .Release.Name | ternary .Release.Name (printf "%s-opsdeck" .Release.Name) -}}
{{- .Values.fullnameOverride | default $default | trunc 50 | trimSuffix "-" -}}
{{- end }}

{{- define "opsdeck.selector" -}}
app.kubernetes.io/name: opsdeck
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{- define "opsdeck.labels" -}}
{{ include "opsdeck.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "opsdeck.metadata" -}}
name: {{ include "opsdeck.name" . }}
namespace: {{ quote .Release.Namespace }}
labels: {{- include "opsdeck.labels" . | nindent 2 }}
{{- end }}

{{- /* Cluster-wide names contain the namespace, so that releases in two namespaces can have the same name. */}}
{{- define "opsdeck.clusterName" -}}
{{ .Release.Namespace }}:{{ include "opsdeck.name" . }}
{{- end }}

{{- define "opsdeck.image" -}}
{{- with .Values.image -}}
{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{- define "opsdeck.keySecret" -}}
{{ .Values.apiKeys.existingSecret | default (printf "%s-keys" (include "opsdeck.name" .)) }}
{{- end }}

{{- /* The Secrets of the channels by namespace, as JSON. */}}
{{- define "opsdeck.channelSecrets" -}}
{{- $secrets := dict }}
{{- range include "opsdeck.channelSecretNames" . | fromJsonArray }}
{{- $namespace := contains "/" . | ternary (dir .) $.Release.Namespace }}
{{- $_ := set $secrets $namespace (append (get $secrets $namespace | default list) (base .)) }}
{{- end }}
{{- toJson $secrets }}
{{- end }}

{{- define "opsdeck.tlsSecret" -}}
{{- if or .Values.tls.secretName .Values.tls.issuerRef -}}
{{ .Values.tls.secretName | default (printf "%s-tls" (include "opsdeck.name" .)) }}
{{- end }}
{{- end }}

{{- /* The volumes by name. Each is mounted at /etc/opsdeck/NAME. The mode 288 is 0440. */}}
{{- define "opsdeck.volumes" -}}
{{- with include "opsdeck.tlsSecret" . }}
tls:
  secret: {secretName: {{ quote . }}, defaultMode: 288}
{{- end }}
{{- if .Values.extraCaBundle }}
ca:
  configMap: {name: {{ include "opsdeck.name" . }}-ca}
{{- end }}
{{- with .Values.monitoring.key }}
{{- if .secretName }}
metrics:
  secret: {secretName: {{ quote .secretName }}, defaultMode: 288, items: [{key: {{ .key | default "key" | quote }}, path: key}]}
{{- end }}
{{- end }}
{{- with (.Values.prometheus).token }}
{{- if .secretName }}
prometheus:
  secret: {secretName: {{ quote .secretName }}, defaultMode: 288, items: [{key: {{ .key | default "token" | quote }}, path: token}]}
{{- end }}
{{- end }}
{{- with ((.Values.notifications).slackApp).secretName }}
slack-app:
  projected:
    defaultMode: 288
    sources: [{secret: {name: {{ quote . }}}}, {configMap: {name: {{ include "opsdeck.name" $ }}-slack-app}}]
{{- end }}
{{- if or (.Values.onCall).secretName (.Values.onCall).calendars }}
on-call:
  secret: {secretName: {{ .Values.onCall.secretName | default (printf "%s-on-call" (include "opsdeck.name" .)) | quote }}, defaultMode: 288}
{{- end }}
{{- if include "opsdeck.channels" . | fromJson }}
slack-channels:
  projected:
    defaultMode: 288
    sources:
      - secret: {name: {{ include "opsdeck.name" $ }}-slack-channels}
      {{- range $name, $channel := ((.Values.notifications).slack).channels }}
      {{- with ($channel).secretName }}
      - secret: {name: {{ quote . }}, items: [{key: webhook_url, path: {{ $name }}.url}]}
      {{- end }}
      {{- end }}
{{- end }}
{{- if (.Values.prometheus).queries }}
queries:
  configMap: {name: {{ include "opsdeck.name" . }}-queries}
{{- end }}
{{- if .Values.rules }}
rules:
  configMap: {name: {{ include "opsdeck.name" . }}-rules}
{{- end }}
{{- with (.Values.model).key }}
{{- if .secretName }}
model:
  secret: {secretName: {{ quote .secretName }}, defaultMode: 288, items: [{key: {{ .key | default "key" | quote }}, path: key}]}
{{- end }}
{{- end }}
{{- if include "opsdeck.groups" . | fromJsonArray }}
groups:
  configMap: {name: {{ include "opsdeck.name" . }}-groups}
{{- end }}
{{- if (.Values.oidc).issuer }}
{{- with .Values.oidc.clientSecret }}
{{- if .secretName }}
oidc:
  secret: {secretName: {{ quote .secretName }}, defaultMode: 288, items: [{key: {{ .key | default "client-secret" | quote }}, path: client-secret}]}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "opsdeck.oidcVariables" -}}
{{- if (.Values.oidc).issuer }}
{{- with .Values.oidc }}
OPSDECK_OIDC_ISSUER: {{ quote .issuer }}
OPSDECK_OIDC_CLIENT_ID: {{ quote .clientId }}
OPSDECK_OIDC_CLIENT_SECRET_FILE: {{ (.clientSecret).secretName | empty | ternary "" "/etc/opsdeck/oidc/client-secret" | quote }}
OPSDECK_OIDC_GROUPS_CLAIM: {{ join "," .groupsClaims | quote }}
OPSDECK_OIDC_SCOPES: {{ join "," .scopes | quote }}
OPSDECK_OIDC_MCP_SCOPES: {{ join "," .mcpScopes | quote }}
OPSDECK_OIDC_AUDIENCES: {{ join "," .audiences | quote }}
OPSDECK_OIDC_NAME: {{ .name | default "" | quote }}
OPSDECK_OIDC_CONTACT: {{ .contact | default "" | quote }}
OPSDECK_OIDC_SESSION_LIFETIME: {{ .sessionLifetime | default "" | quote }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The port of a URL, or the default port of its scheme. */}}
{{- define "opsdeck.port" -}}
{{- $url := urlParse . -}}
{{ regexFind ":[0-9]+$" $url.host | trimPrefix ":" | default (eq $url.scheme "https" | ternary 443 80) }}
{{- end }}

{{- /* The settings of the endpoint of a PodMonitor or ServiceMonitor. */}}
{{- define "opsdeck.metricsEndpoint" -}}
port: metrics
interval: 15s
{{- with .Values.monitoring.key }}
{{- if .secretName }}
authorization:
  credentials: {name: {{ quote .secretName }}, key: {{ .key | default "key" | quote }}}
{{- end }}
{{- end }}
{{- if .Values.monitoring.tls }}
scheme: https
tlsConfig:
  {{- with .Values.monitoring.tlsConfig }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  serverName: {{ include "opsdeck.name" . }}.{{ .Release.Namespace }}.svc
  ca: {secret: {name: {{ include "opsdeck.tlsSecret" . | quote }}, key: ca.crt}}
  {{- end }}
{{- end }}
{{- end }}

{{- define "opsdeck.host" -}}
{{ regexReplaceAll ":[0-9]+$" (urlParse .Values.publicUrl).host "" | lower }}
{{- end }}

{{- define "opsdeck.basePath" -}}
{{ .Values.basePath | default (urlParse .Values.publicUrl).path | trimSuffix "/" }}
{{- end }}

{{- /* Refuses values that are valid one by one, but do not work together. */}}
{{- define "opsdeck.checkValues" -}}
{{- include "opsdeck.checkOperatorValues" . }}
{{- include "opsdeck.checkTeams" . }}
{{- if eq .Values.image.tag "latest" }}
{{- fail "image.tag is latest: set a version, so that all pods run the same one." }}
{{- end }}
{{- if contains ":" (base .Values.image.repository) }}
{{- fail "image.repository contains a tag or digest: move it to image.tag or image.digest." }}
{{- end }}
{{- if and .Values.image.tag .Values.image.digest }}
{{- fail "image.tag has no effect with image.digest: set image.digest to an empty text, or remove the tag." }}
{{- end }}
{{- if and .Values.extraCaBundle (not (contains "-----BEGIN CERTIFICATE-----" .Values.extraCaBundle)) }}
{{- fail "extraCaBundle has no PEM certificate: set it to the content of the file, with --set-file extraCaBundle=ca.crt." }}
{{- end }}
{{- $publicPath := (urlParse .Values.publicUrl).path | trimSuffix "/" }}
{{- if and .Values.publicUrl (ne $publicPath (include "opsdeck.basePath" .)) }}
{{- fail (printf "basePath is %q, but the path of publicUrl is %q: set only publicUrl." .Values.basePath $publicPath) }}
{{- end }}
{{- if and (or .Values.ingress.enabled .Values.httpRoute.enabled) (not .Values.publicUrl) }}
{{- fail "The host is missing: set publicUrl, such as https://ops.example.com, for the Ingress or HTTPRoute." }}
{{- end }}
{{- if and (or .Values.ingress.enabled .Values.httpRoute.enabled) (regexMatch `^([0-9.]+|\[.*)$` (include "opsdeck.host" .)) }}
{{- fail "The host of publicUrl is an IP address: an Ingress or HTTPRoute needs a DNS name." }}
{{- end }}
{{- if and .Values.httpRoute.enabled (not .Values.httpRoute.parentRefs) }}
{{- fail "The gateway is missing: set httpRoute.parentRefs, such as [{name: public, namespace: gateways}]." }}
{{- end }}
{{- if and .Values.autoscaling.enabled (lt (int .Values.replicas) 2) }}
{{- fail "autoscaling needs at least 2 replicas: set replicas to 2 or more." }}
{{- end }}
{{- if and .Values.autoscaling.enabled (gt (int .Values.replicas) (int .Values.autoscaling.maxReplicas)) }}
{{- fail "autoscaling.maxReplicas must be at least replicas." }}
{{- end }}
{{- if and .Values.monitoring.podMonitor .Values.monitoring.serviceMonitor }}
{{- fail "Prometheus would count every request twice: set only one of monitoring.podMonitor and monitoring.serviceMonitor." }}
{{- end }}
{{- if and .Values.monitoring.tls (not (include "opsdeck.tlsSecret" .)) }}
{{- fail "monitoring.tls needs a certificate: set tls.secretName or tls.issuerRef." }}
{{- end }}
{{- $hasGroup := false }}
{{- range include "opsdeck.groups" . | fromJsonArray }}
{{- $hasGroup = or $hasGroup .group }}
{{- end }}
{{- with .Values.oidc }}
{{- if and (or .issuer .clientId .groups) (not (and .issuer .clientId $hasGroup)) }}
{{- fail "Single sign-on needs oidc.issuer, oidc.clientId and at least one entry in oidc.groups: set all three." }}
{{- end }}
{{- if and .issuer (not $.Values.publicUrl) }}
{{- fail "The provider must send browsers back: set publicUrl, such as https://ops.example.com, for oidc.issuer." }}
{{- end }}
{{- end }}
{{- if and (or (.Values.retention).incidents (.Values.retention).auditEvents) (not .Values.permissions.console) }}
{{- fail "retention needs permissions.console: enable it, or remove the retention." }}
{{- end }}
{{- range $namespace, $_ := include "opsdeck.channelSecrets" . | fromJson }}
{{- if and $.Values.watchNamespaces (ne $namespace $.Release.Namespace) (not (has $namespace $.Values.watchNamespaces)) }}
{{- fail (printf "notifications.secrets needs the NotificationPolicies in %s: add that namespace to watchNamespaces." $namespace) }}
{{- end }}
{{- end }}
{{- if and ((.Values.notifications).slack).webhookUrl (or .Values.notifications.slack.secretName .Values.env.OPSDECK_SLACK_WEBHOOK_URL) }}
{{- fail "The Slack URL is set twice: remove notifications.slack.webhookUrl, or the Secret or variable that also has it." }}
{{- end }}
{{- if and ((.Values.notifications).slack).secretName .Values.env.OPSDECK_SLACK_WEBHOOK_URL }}
{{- fail "The Slack URL is set twice: remove env.OPSDECK_SLACK_WEBHOOK_URL, and keep notifications.slack.secretName." }}
{{- end }}
{{- with .Values.permissions }}
{{- if and (ne (include "opsdeck.remediation" $) "none") (not (and .console .diagnosis)) }}
{{- fail "permissions.remediation needs permissions.console and permissions.diagnosis: enable both, or set it to none." }}
{{- end }}
{{- if and .chaos (not (and .console .diagnosis)) }}
{{- fail "permissions.chaos needs permissions.console and permissions.diagnosis: enable both, or remove its namespaces." }}
{{- end }}
{{- range .chaos }}
{{- if and $.Values.watchNamespaces (not (has . $.Values.watchNamespaces)) }}
{{- fail (printf "permissions.chaos contains %s, which Opsdeck does not watch: add it to watchNamespaces." .) }}
{{- end }}
{{- end }}
{{- range .remediationNamespaces }}
{{- if and $.Values.watchNamespaces (ne . "*") (not (has . $.Values.watchNamespaces)) }}
{{- fail (printf "permissions.remediationNamespaces contains %s, which Opsdeck does not watch: add it to watchNamespaces." .) }}
{{- end }}
{{- end }}
{{- end }}
{{- include "opsdeck.checkInstances" . }}
{{- include "opsdeck.checkModel" . }}
{{- include "opsdeck.checkCodeFixes" . }}
{{- /* After the drain time, open requests get 10 s. The rest is for their writes. */}}
{{- $shutdown := add .Values.drainSeconds 17 }}
{{- if lt (int .Values.terminationGracePeriodSeconds) (int $shutdown) }}
{{- fail (printf "terminationGracePeriodSeconds must be at least %d, which is drainSeconds and 17 s to finish requests." $shutdown) }}
{{- end }}
{{- end }}
