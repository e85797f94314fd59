{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "opsdeck.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "opsdeck.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- range $port, $peers := dict "http" .Values.networkPolicy.clients "metrics" .Values.networkPolicy.metrics }}
    {{- /* Kubernetes reads an empty list as everybody, so the rule is left out. */}}
    {{- if $peers }}
    - ports: [{port: {{ $port }}, protocol: TCP}]
      from: {{- toYaml $peers | nindent 8 }}
    {{- end }}
    {{- end }}
    {{- if .Values.networkPolicy.clients }}
    # The pod of `helm test`.
    - ports: [{port: http, protocol: TCP}]
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/instance: {{ quote .Release.Name }}, app.kubernetes.io/component: test}
    {{- end }}
    {{- if .Values.permissions.codeFixes }}
    # The pods of coding agents.
    - ports: [{port: code-fixes, protocol: TCP}]
      from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ include "opsdeck.workNamespace" . | quote }}}
    {{- end }}
  egress:
    {{- /* The defaults are missing after `helm upgrade --reuse-values` from a chart without notifications. */}}
    {{- $ports := concat .Values.networkPolicy.apiServerPorts (dig "ports" (list 443 25 465 587) (.Values.notifications | default dict)) }}
    {{- with (.Values.prometheus).url }}
    {{- $ports = concat $ports (list (include "opsdeck.port" .)) (dig "ports" (list 9090) $.Values.prometheus) }}
    {{- end }}
    {{- with (.Values.alertmanager).url }}
    {{- $ports = concat $ports (list (include "opsdeck.port" .)) (dig "ports" (list 9093) $.Values.alertmanager) }}
    {{- end }}
    {{- with (.Values.oidc).issuer }}
    {{- $ports = concat $ports (list (include "opsdeck.port" .)) (dig "ports" (list 443) $.Values.oidc) }}
    {{- end }}
    {{- if (.Values.fleet).secrets }}
    {{- $ports = concat $ports (.Values.fleet.ports | default (list 443 6443)) }}
    {{- end }}
    {{- with (.Values.model).url }}
    {{- $ports = concat $ports (list (include "opsdeck.port" .)) (dig "ports" list $.Values.model) }}
    {{- end }}
    # API servers, notification channels, Prometheus, Alertmanager, OpenID provider, model and DNS.
    # They may run outside of pods, so only ports can be matched.
    - ports:
        {{- range toStrings $ports | uniq }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
        {{- if .Values.openshift }}
        # Policies see the port of the DNS pods, not that of their Service.
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
        {{- end }}
    {{- if (.Values.gitops).secrets }}
    # Git servers.
    - ports:
        {{- range .Values.gitops.ports | default (list 443) }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- $namespaces := .Values.permissions.instances | default list }}
    {{- with (.Values.instances).aiops }}
    {{- $namespaces = append $namespaces (dir .) }}
    {{- end }}
    {{- with $namespaces }}
    # Instances.
    - to:
        - namespaceSelector:
            matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ uniq . | toJson }}}]
          podSelector:
            matchLabels: {app.kubernetes.io/name: chatcli}
      ports:
        {{- range ($.Values.instances).ports | default (list 50051) }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- end }}
{{- end }}
