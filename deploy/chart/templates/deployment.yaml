{{- include "opsdeck.checkValues" . }}
{{- $tlsSecret := include "opsdeck.tlsSecret" . }}
{{- $volumes := include "opsdeck.volumes" . | fromYaml }}
{{- $metricsScheme := .Values.monitoring.tls | empty | ternary "HTTP" "HTTPS" }}
apiVersion: apps/v1
kind: Deployment
metadata: {{- include "opsdeck.metadata" . | nindent 2 }}
spec:
  {{- if not .Values.autoscaling.enabled }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  revisionHistoryLimit: 3
  # Start a new pod before stopping an old one.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {{- include "opsdeck.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "opsdeck.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      {{- /* A change of the checksum restarts the pods. API keys, groups and TLS certificates are reloaded without one. */}}
      {{- $checksums := dict }}
      {{- with .Values.extraCaBundle }}
      {{- $_ := set $checksums "checksum/ca-bundle" (sha256sum .) }}
      {{- end }}
      {{- if (.Values.onCall).calendars }}
      {{- $_ := set $checksums "checksum/on-call" (include (print .Template.BasePath "/on-call.yaml") . | sha256sum) }}
      {{- end }}
      {{- with (.Values.prometheus).queries }}
      {{- $_ := set $checksums "checksum/queries" (toJson . | sha256sum) }}
      {{- end }}
      {{- with ((.Values.notifications).slack).webhookUrl }}
      {{- $_ := set $checksums "checksum/slack-webhook" (sha256sum .) }}
      {{- end }}
      {{- /* The kubelet would take a minute to bring a changed team to the pods. */}}
      {{- with include "opsdeck.teams" . | fromJson }}
      {{- $_ := set $checksums "checksum/teams" (toJson . | sha256sum) }}
      {{- end }}
      {{- with include "opsdeck.channels" . | fromJson }}
      {{- $_ := set $checksums "checksum/slack-channels" (toJson . | sha256sum) }}
      {{- end }}
      {{- with merge $checksums .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "opsdeck.name" . }}
      automountServiceAccountToken: true
      # A Service named opsdeck would set OPSDECK_* variables, which Opsdeck reads as settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "opsdeck.selector" $ | nindent 14 }}
          matchLabelKeys: [pod-template-hash]
        {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- if not .Values.openshift }}
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        {{- end }}
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: opsdeck
          image: {{ include "opsdeck.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve]
          env:
            {{- $remediation := .Values.remediation | default dict }}
            {{- $notifications := .Values.notifications | default dict }}
            {{- $env := dict
              "OPSDECK_SOURCE" "kubernetes"
              "OPSDECK_ALL_INTERFACES" "true"
              "OPSDECK_METRICS_LISTEN" "[::]:8080"
              "OPSDECK_LOG" "json"
              "OPSDECK_HELM_RELEASE" .Release.Name
              "OPSDECK_DEPLOYMENT" (include "opsdeck.name" .)
              "OPSDECK_SERVICE_URL" (printf "%s://%s.%s.svc:%v" (empty $tlsSecret | ternary "http" "https") (include "opsdeck.name" .) .Release.Namespace .Values.service.port)
              "OPSDECK_API_KEYS_SECRET" (include "opsdeck.keySecret" .)
              "OPSDECK_CREATE_ADMIN_KEY" (empty .Values.apiKeys.existingSecret)
              "OPSDECK_DETECT" (.Values.permissions.diagnosis | ternary "auto" "off")
              "OPSDECK_SINGLE_RUN_INCIDENTS" (get (.Values.incidents | default dict) "singleRuns" | empty | ternary "" "true")
              "OPSDECK_LOG_REQUESTS_PER_SECOND" (get (.Values.signals | default dict) "logRequestsPerSecond")
              "OPSDECK_NO_APPROVAL_CONTROLLER" (and .Values.permissions.console .Values.permissions.approvals | empty | ternary "true" "")
              "OPSDECK_LEASE" (printf "%s-diagnosis" (include "opsdeck.name" .))
              "OPSDECK_REMEDIATION" (include "opsdeck.remediation" .)
              "OPSDECK_REMEDIATION_NAMESPACES" (include "opsdeck.remediationNamespaces" . | fromJsonArray | join ",")
              "OPSDECK_TEAM_NAMESPACES" (include "opsdeck.namespacesOfTeams" . | fromJsonArray | join ",")
              "OPSDECK_REMEDIATION_MODE" (get $remediation "mode")
              "OPSDECK_CHAOS_NAMESPACES" (join "," .Values.permissions.chaos)
              "OPSDECK_CHAOS_IMAGE" (empty .Values.permissions.chaos | ternary "" (include "opsdeck.image" .))
              "OPSDECK_SOAK_TIME" (get $remediation "soakTime")
              "OPSDECK_PROOF_TIMEOUT" (get $remediation "proofTimeout")
              "OPSDECK_MAX_AUTOMATIC_FIXES" (get $remediation "maxAutomaticPerHour")
              "OPSDECK_MEMORY_SECRETS" (printf "%s-memory" (include "opsdeck.name" .))
              "OPSDECK_AUDIT_SECRET" (printf "%s-audit" (include "opsdeck.name" .))
              "OPSDECK_GIT_SECRETS" (join "," ((.Values.gitops).secrets | default list))
              "OPSDECK_ISSUE_REPOSITORIES" (include "opsdeck.issueRepositories" . | trimPrefix "[]")
              "OPSDECK_SOURCE_CODE" (include "opsdeck.sourceCode" . | trimPrefix "[]")
              "OPSDECK_FIX_QUIET_TIME" ((.Values.gitops).quietTime | default "")
              "OPSDECK_FIXES_SECRET" (printf "%s-fixes" (include "opsdeck.name" .))
              "OPSDECK_NOTIFICATIONS_SECRET" (printf "%s-notifications" (include "opsdeck.name" .))
              "OPSDECK_CHANNEL_SECRETS" (include "opsdeck.channelSecretNames" . | fromJsonArray | join ",")
              "OPSDECK_SLACK_CHANNELS_DIR" (hasKey $volumes "slack-channels" | ternary "/etc/opsdeck/slack-channels" "")
              "OPSDECK_OIDC_GROUPS_FILE" (hasKey $volumes "groups" | ternary "/etc/opsdeck/groups/groups.yaml" "")
              "OPSDECK_SLACK_APP_DIR" (hasKey $volumes "slack-app" | ternary "/etc/opsdeck/slack-app" "")
              "OPSDECK_ALLOWED_NETWORKS" (join "," $notifications.allowedNetworks)
              "OPSDECK_CLUSTER_NAME" (.Values.clusterName | default "")
              "OPSDECK_SILENCES" (empty .Values.silences | ternary "" (toJson .Values.silences))
              "OPSDECK_CLUSTER_ALIASES" (join "," (.Values.clusterAliases | default list))
              "OPSDECK_OWNER_LABEL" (.Values.ownerLabel | default "")
              "OPSDECK_TIME_ZONE" (.Values.timeZone | default "")
              "OPSDECK_WEEKLY_REVIEW" (.Values.weeklyReview | default "")
              "OPSDECK_ON_CALL" (hasKey $volumes "on-call" | ternary "/etc/opsdeck/on-call/on-call.yaml" "")
              "OPSDECK_ALERTMANAGER_URL" ((.Values.alertmanager).url | default "")
              "OPSDECK_PROMETHEUS_URL" ((.Values.prometheus).url | default "")
              "OPSDECK_PROMETHEUS_NAMESPACES" (join "," ((.Values.prometheus).namespaces | default list))
              "OPSDECK_PROMETHEUS_LABELS" (join "," ((.Values.prometheus).labels | default list))
              "OPSDECK_PROMETHEUS_TENANT" ((.Values.prometheus).tenant | default "")
              "OPSDECK_PROMETHEUS_TOKEN_FILE" (hasKey $volumes "prometheus" | ternary "/etc/opsdeck/prometheus/token" "")
              "OPSDECK_PROMETHEUS_QUERIES_FILE" (hasKey $volumes "queries" | ternary "/etc/opsdeck/queries/queries.yaml" "")
              "OPSDECK_MONITORING_NAMESPACES" (join "," ((.Values.prometheus).monitoringNamespaces | default list))
              "OPSDECK_NO_PROMETHEUS_SIGNALS" (eq (toString (.Values.prometheus).signals) "false" | default "")
              "OPSDECK_RULES" (hasKey $volumes "rules" | ternary "/etc/opsdeck/rules/rules.yaml" "")
              "OPSDECK_KEEP_INCIDENTS" ((.Values.retention).incidents | default "")
              "OPSDECK_KEEP_AUDIT_EVENTS" ((.Values.retention).auditEvents | default "")
              "OPSDECK_LOG_AUDIT_EVENTS" ((.Values.audit).log | default "")
              "OPSDECK_READ_OBJECTS" ((.Values.readObjects).enabled | default "")
              "OPSDECK_WORKLOAD_LOGS" ((.Values.workloadLogs).enabled | default "")
              "OPSDECK_LINKS" (empty .Values.links | ternary "" (toJson .Values.links))
              "OPSDECK_MCP" ((.Values.mcp).enabled | default "")
              "OPSDECK_METRICS_TLS" (.Values.monitoring.tls | default "")
              "OPSDECK_PUBLIC_URL" .Values.publicUrl
              "OPSDECK_BASE_PATH" (include "opsdeck.basePath" .)
              "OPSDECK_TRUSTED_PROXIES" (join "," .Values.trustedProxies)
              "OPSDECK_WATCH_NAMESPACES" (join "," .Values.watchNamespaces)
              "OPSDECK_DRAIN_DELAY" "0s" }}
            {{- if $tlsSecret }}
            {{- $_ := set $env "CHATCLI_AIOPS_TLS_CERT" "/etc/opsdeck/tls/tls.crt" }}
            {{- $_ := set $env "CHATCLI_AIOPS_TLS_KEY" "/etc/opsdeck/tls/tls.key" }}
            {{- end }}
            {{- if .Values.extraCaBundle }}
            {{- $_ := set $env "OPSDECK_EXTRA_CA_FILE" "/etc/opsdeck/ca/ca.crt" }}
            {{- end }}
            {{- if (.Values.monitoring.key).secretName }}
            {{- $_ := set $env "OPSDECK_METRICS_KEY_FILE" "/etc/opsdeck/metrics/key" }}
            {{- end }}
            {{- range list "oidc" "instance" "model" "codeFix" }}
            {{- $env = merge $env (include (printf "opsdeck.%sVariables" .) $ | fromYaml) }}
            {{- end }}
            {{- range $name, $value := mergeOverwrite $env .Values.env }}
            {{- if ne (toString $value) "" }}
            {{- /* toString would print 1000000 as 1e+06. */}}
            - {name: {{ $name }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}}
            {{- end }}
            {{- end }}
            {{- with ($notifications.heartbeat).secretName }}
            - name: OPSDECK_HEARTBEAT_URL
              valueFrom:
                secretKeyRef: {name: {{ quote . }}, key: {{ $notifications.heartbeat.key | default "url" | quote }}}
            {{- if eq ($notifications.heartbeat.method | default "GET") "POST" }}
            - {name: OPSDECK_HEARTBEAT_METHOD, value: POST}
            {{- end }}
            {{- end }}
            {{- if ($notifications.slack).webhookUrl }}
            - name: OPSDECK_SLACK_WEBHOOK_URL
              valueFrom:
                secretKeyRef: {name: {{ include "opsdeck.name" . }}-slack-webhook, key: url}
            {{- end }}
            {{- with ($notifications.slack).secretName }}
            - name: OPSDECK_SLACK_WEBHOOK_URL
              valueFrom:
                secretKeyRef: {name: {{ quote . }}, key: {{ $notifications.slack.key | default "webhook_url" | quote }}}
            {{- end }}
          ports:
            - {name: http, containerPort: 8090}
            - {name: metrics, containerPort: 8080}
            {{- if .Values.permissions.codeFixes }}
            - {name: code-fixes, containerPort: 8091}
            {{- end }}
          # Uses the metrics port, so that a pod under heavy load is not restarted.
          startupProbe:
            httpGet: {path: /livez, port: metrics, scheme: {{ $metricsScheme }}}
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /livez, port: metrics, scheme: {{ $metricsScheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: {{ empty $tlsSecret | ternary "HTTP" "HTTPS" }}}
            periodSeconds: 2
            timeoutSeconds: 5
          # Replaces --drain-delay: the readiness probe keeps succeeding during the drain.
          lifecycle:
            preStop: {sleep: {seconds: {{ .Values.drainSeconds }}}}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
      {{- if $volumes }}
          volumeMounts:
            {{- range $name, $_ := $volumes }}
            - {name: {{ $name }}, mountPath: /etc/opsdeck/{{ $name }}, readOnly: true}
            {{- end }}
      volumes:
        {{- range $name, $source := $volumes }}
        - name: {{ $name }}
          {{- toYaml $source | nindent 10 }}
        {{- end }}
      {{- end }}
