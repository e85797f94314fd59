{{- /* The values under `codeFixes` are missing after `helm upgrade --reuse-values` from a chart without them. */}}

{{- define "opsdeck.workNamespace" -}}
{{ (.Values.codeFixes).namespace | default "opsdeck-work" }}
{{- end }}

{{- /* The entries of `codeFixes.agents` and those of the teams, as JSON. */}}
{{- define "opsdeck.agents" -}}
{{- $agents := (.Values.codeFixes).agents | default list }}
{{- range include "opsdeck.teams" . | fromJson }}
{{- if .agent }}
{{- $agents = append $agents (merge .agent (dict "namespaces" .namespaces "url" .repository)) }}
{{- end }}
{{- end }}
{{- toJson $agents }}
{{- end }}

{{- define "opsdeck.codeFixVariables" -}}
{{- with $agents := include "opsdeck.agents" . | fromJsonArray }}
{{- /* The server reads a quantity such as `cpu: 2` only as a string. */}}
{{- range $agents }}
{{- range $quantities := .resources }}
{{- range $name, $value := $quantities }}
{{- $_ := set $quantities $name (kindIs "string" $value | ternary $value (toJson $value)) }}
{{- end }}
{{- end }}
{{- end }}
{{- $secrets := list }}
{{- range $.Values.image.pullSecrets }}
{{- $secrets = append $secrets .name }}
{{- end }}
{{- $settings := dict
  "namespace" (include "opsdeck.workNamespace" $)
  "image" (include "opsdeck.image" $)
  "imagePullSecrets" $secrets
  "service" (printf "%s-code-fixes.%s.svc" (include "opsdeck.name" $) $.Release.Namespace)
  "agents" $agents }}
{{- /* In a command, the kubelet would replace `$(NAME)` with a variable of the server. It turns `$$` into `$`. */}}
OPSDECK_CODE_FIXES: {{ toJson $settings | replace "$" "$$" | quote }}
{{- end }}
{{- end }}

{{- define "opsdeck.checkCodeFixes" -}}
{{- $agents := include "opsdeck.agents" . | fromJsonArray }}
{{- $work := include "opsdeck.workNamespace" . }}
{{- if and $agents (not .Values.permissions.codeFixes) }}
{{- fail "A coding agent sends its whole repository to the model, and lets operators push branches: set permissions.codeFixes to true, or remove the agents." }}
{{- end }}
{{- if and $agents (not (.Values.model).url) }}
{{- fail "Coding agents need a model: set model.url and model.name." }}
{{- end }}
{{- if and $agents (not (.Values.gitops).secrets) }}
{{- fail "Coding agents need a token: add the Secret of their Git server to gitops.secrets." }}
{{- end }}
{{- $taken := list .Release.Namespace "default" "kube-*" }}
{{- $granted := dict }}
{{- range $agent := $agents }}
{{- range .namespaces }}
{{- if and $.Values.watchNamespaces (not (has . $.Values.watchNamespaces)) }}
{{- fail (printf "The coding agent of %s has the namespace %s, which Opsdeck does not watch: add it to watchNamespaces." $agent.url .) }}
{{- end }}
{{- $grant := printf "%s %s" . $agent.url }}
{{- if hasKey $granted $grant }}
{{- fail (printf "The namespace %s has two coding agents for %s: keep one." . $agent.url) }}
{{- end }}
{{- $_ := set $granted $grant true }}
{{- $taken = append $taken . }}
{{- end }}
{{- end }}
{{- if .Values.permissions.codeFixes }}
{{- if not (and .Values.permissions.console .Values.permissions.diagnosis) }}
{{- fail "permissions.codeFixes needs permissions.console and permissions.diagnosis: enable both." }}
{{- end }}
{{- /* A team with all namespaces has no other team to be kept from. */}}
{{- range include "opsdeck.teams" . | fromJson }}
{{- $taken = concat $taken (without .namespaces "*") }}
{{- end }}
{{- if regexMatch (printf "^(%s)$" (join "|" $taken | replace "*" ".*")) $work }}
{{- fail (printf "codeFixes.namespace is %s, which belongs to Opsdeck, Kubernetes or a team: choose a name that only the Jobs of coding agents use." $work) }}
{{- end }}
{{- end }}
{{- end }}
