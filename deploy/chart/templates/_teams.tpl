{{- /* The value `teams` adds to the separate values. Each definition returns their sum as JSON. */}}

{{- /* The entries by name, without those that `--set teams.NAME=null` has removed. */}}
{{- define "opsdeck.teams" -}}
{{- $teams := dict }}
{{- range $name, $team := .Values.teams }}
{{- if $team }}
{{- $_ := set $teams $name $team }}
{{- end }}
{{- end }}
{{- toJson $teams }}
{{- end }}

{{- /* The namespaces that a field such as `fixes` selects: all of the team, none, or a list. */}}
{{- define "opsdeck.teamNamespaces" -}}
{{- $value := get .team .field }}
{{- if kindIs "slice" $value }}
{{- toJson $value }}
{{- else }}
{{- empty $value | ternary list .team.namespaces | toJson }}
{{- end }}
{{- end }}

{{- define "opsdeck.teamFixes" -}}
{{- $namespaces := list }}
{{- range include "opsdeck.teams" . | fromJson }}
{{- $namespaces = concat $namespaces (include "opsdeck.teamNamespaces" (dict "team" . "field" "fixes") | fromJsonArray) }}
{{- end }}
{{- $namespaces | default list | uniq | toJson }}
{{- end }}

{{- /* The value is missing after `helm upgrade --reuse-values` from a chart without fixes. */}}
{{- define "opsdeck.remediation" -}}
{{- $level := .Values.permissions.remediation | default "none" }}
{{- if and (eq $level "none") (include "opsdeck.teamFixes" . | fromJsonArray) }}workloads{{ else }}{{ $level }}{{ end }}
{{- end }}

{{- /* The server applies no fix in these namespaces, unless `opsdeck.remediationNamespaces` names them. */}}
{{- define "opsdeck.namespacesOfTeams" -}}
{{- $namespaces := list }}
{{- range include "opsdeck.teams" . | fromJson }}
{{- $namespaces = concat $namespaces .namespaces }}
{{- end }}
{{- $namespaces | uniq | toJson }}
{{- end }}

{{- /* An empty list means `*`, so a team must not shorten it to its own namespaces. */}}
{{- define "opsdeck.remediationNamespaces" -}}
{{- $listed := .Values.permissions.remediationNamespaces | default list }}
{{- $ofTeams := include "opsdeck.teamFixes" . | fromJsonArray }}
{{- if and $ofTeams (eq (.Values.permissions.remediation | default "none") "none") }}
{{- $listed = $ofTeams }}
{{- else if $ofTeams }}
{{- $listed = concat ($listed | default (list "*")) $ofTeams | uniq }}
{{- end }}
{{- toJson $listed }}
{{- end }}

{{- /* The entries of the groups file. `team` names the grants for `opsdeck keys create --team`. */}}
{{- define "opsdeck.groups" -}}
{{- $entries := (.Values.oidc).groups | default list }}
{{- range $name, $team := include "opsdeck.teams" . | fromJson }}
{{- range .groups | default (list "") }}
{{- $holder := empty . | ternary (dict "team" $name) (dict "team" $name "group" .) }}
{{- $entries = append $entries (merge (dict "role" "operator" "namespaces" $team.namespaces) $holder) }}
{{- if $team.seesOtherTeams }}
{{- $entries = append $entries (merge (dict "role" "commenter") $holder) }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $entries }}
{{- end }}

{{- /*
The pager and the channels of the teams, by name. The server reads their Secrets through the API,
so a missing Secret fails one channel, and not the start of the pods.
*/}}
{{- define "opsdeck.secretChannels" -}}
{{- $channels := dict }}
{{- $pager := dict "type" "pagerduty" "severities" (list "critical") }}
{{- if ((.Values.notifications).pager).secretName }}
{{- $_ := set $channels "pager" (merge dict .Values.notifications.pager $pager) }}
{{- end }}
{{- range $name, $team := include "opsdeck.teams" . | fromJson }}
{{- with .slack }}
{{- $_ := set $channels (printf "%s-slack" $name) (merge (dict "type" "slack" "scope" $team.namespaces) .) }}
{{- end }}
{{- with .pager }}
{{- $_ := set $channels (printf "%s-pager" $name) (merge (dict "scope" $team.namespaces) . $pager) }}
{{- end }}
{{- end }}
{{- toJson $channels }}
{{- end }}

{{- /* All channels of --slack-channels-dir, by name. */}}
{{- define "opsdeck.channels" -}}
{{- $channels := include "opsdeck.secretChannels" . | fromJson }}
{{- range $name, $channel := ((.Values.notifications).slack).channels }}
{{- if not (hasKey $channels $name) }}
{{- $_ := set $channels $name $channel }}
{{- else if $channel }}
{{- fail (printf "notifications.slack.channels.%s has the name of a channel of teams or notifications.pager: rename it." $name) }}
{{- end }}
{{- end }}
{{- toJson $channels }}
{{- end }}

{{- define "opsdeck.channelSecretNames" -}}
{{- $names := (.Values.notifications).secrets | default list }}
{{- range include "opsdeck.secretChannels" . | fromJson }}
{{- if not (has .secretName $names) }}
{{- $names = append $names .secretName }}
{{- end }}
{{- end }}
{{- toJson $names }}
{{- end }}

{{- define "opsdeck.issueRepositories" -}}
{{- $rules := (.Values.gitops).issues | default list }}
{{- range include "opsdeck.teams" . | fromJson }}
{{- if .repository }}
{{- $rules = append $rules (dict "namespaces" .namespaces "url" .repository "default" true) }}
{{- end }}
{{- end }}
{{- toJson $rules }}
{{- end }}

{{- /* The server refuses a second grant of one repository to a namespace. The first one stays. */}}
{{- define "opsdeck.sourceCode" -}}
{{- $grants := (.Values.gitops).sourceCode | default list }}
{{- range $team := include "opsdeck.teams" . | fromJson }}
{{- $namespaces := include "opsdeck.teamNamespaces" (dict "team" . "field" "sourceCode") | fromJsonArray }}
{{- range $grants }}
{{- if eq .url ($team.repository | default "") }}
{{- range .namespaces }}
{{- $namespaces = without $namespaces . }}
{{- end }}
{{- end }}
{{- end }}
{{- with $namespaces }}
{{- $grants = append $grants (dict "namespaces" . "url" $team.repository) }}
{{- end }}
{{- end }}
{{- toJson $grants }}
{{- end }}

{{- define "opsdeck.checkTeams" -}}
{{- range $name, $team := include "opsdeck.teams" . | fromJson }}
{{- if not (regexMatch "^[a-z0-9]([a-z0-9-]{0,55}[a-z0-9])?$" $name) }}
{{- fail (printf "teams.%s has an invalid name: use up to 57 lowercase letters, digits and inner dashes." $name) }}
{{- end }}
{{- if and .repository (not (regexMatch "^https?://[^@/]+/[^@/]+/[^@]+$" .repository)) }}
{{- fail (printf "teams.%s.repository is no URL of a repository: write it like https://github.com/acme/checkout, without a login." $name) }}
{{- end }}
{{- if and .groups (not ($.Values.oidc).issuer) }}
{{- fail (printf "teams.%s.groups needs single sign-on: set oidc.issuer, or remove the groups." $name) }}
{{- end }}
{{- if and .repository (not ($.Values.gitops).secrets) }}
{{- fail (printf "teams.%s.repository needs a token: add the Secret of its Git server to gitops.secrets." $name) }}
{{- end }}
{{- if and .sourceCode (not .repository) }}
{{- fail (printf "teams.%s.sourceCode needs a repository: set teams.%s.repository." $name $name) }}
{{- end }}
{{- if and .agent (not (or .repository .agent.url)) }}
{{- fail (printf "teams.%s.agent needs a repository: set teams.%s.repository." $name $name) }}
{{- end }}
{{- if and .fixes (not (and $.Values.permissions.console $.Values.permissions.diagnosis)) }}
{{- fail (printf "teams.%s.fixes needs permissions.console and permissions.diagnosis: enable both." $name) }}
{{- end }}
{{- $own := printf "^(%s)$" (join "|" .namespaces | replace "*" ".*") }}
{{- $named := .namespaces }}
{{- $_ := set $team "agent.namespaces" (and .agent (.agent.namespaces | default true)) }}
{{- range $field := list "fixes" "sourceCode" "agent.namespaces" }}
{{- range include "opsdeck.teamNamespaces" (dict "team" $team "field" $field) | fromJsonArray }}
{{- if contains "*" . }}
{{- fail (printf "teams.%s.%s cannot cover the wildcard %s: list the namespaces there, as in [a, b]." $name $field .) }}
{{- else if not (regexMatch $own .) }}
{{- fail (printf "teams.%s.%s contains %s, which is not in teams.%s.namespaces." $name $field . $name) }}
{{- end }}
{{- $named = append $named . }}
{{- end }}
{{- end }}
{{- range $named }}
{{- if and $.Values.watchNamespaces (not (or (contains "*" .) (has . $.Values.watchNamespaces))) }}
{{- fail (printf "teams.%s has the namespace %s, which Opsdeck does not watch: add it to watchNamespaces." $name .) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
