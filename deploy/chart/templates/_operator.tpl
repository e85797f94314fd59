{{- /* Refuses the values of the ChatCLI operator's chart, and names ours. The schema lets them
pass (patternProperties), because its errors cannot give advice. */}}
{{- define "opsdeck.checkOperatorValues" -}}
{{- $table := .Files.Get "files/operator-values.yaml" | fromYaml }}
{{- $paths := list }}
{{- range $key, $value := .Values }}
{{- if and (kindIs "map" $value) (not (hasKey $table $key)) }}
{{- range $member, $_ := $value }}
{{- $paths = append $paths (printf "%s.%s" $key $member) }}
{{- end }}
{{- else }}
{{- $paths = append $paths $key }}
{{- end }}
{{- end }}
{{- $lines := list }}
{{- range $path := $paths }}
{{- $row := get $table $path | default dict }}
{{- if $row.shared }}
{{- else if $row.to }}
{{- $lines = append $lines (printf "%s: use %s." $path $row.to) }}
{{- else if or $row (regexMatch `^(api|security|serviceMonitor)(\.|$)` $path) }}
{{- $lines = append $lines (printf "%s: remove it. %s" $path ($row.note | default "Neither chart has this value.")) }}
{{- end }}
{{- end }}
{{- if eq (base .Values.image.repository) "chatcli-operator" }}
{{- $lines = append $lines "image.repository: use the image of Opsdeck." }}
{{- end }}
{{- with $lines }}
{{- fail (printf "These values belong to the chart of the ChatCLI operator. `opsdeck config convert FILE` translates a whole file.\n  %s" (join "\n  " .)) }}
{{- end }}
{{- end }}

{{- /* The notes about what the ChatCLI operator has left in the cluster. */}}
{{- define "opsdeck.operatorNotes" -}}
{{- $idle := list }}
{{- /* Whoever grants Opsdeck its rights for the whole cluster may also list the Instances. */}}
{{- if and .Values.permissions.console (not .Values.watchNamespaces) (.Capabilities.APIVersions.Has "platform.chatcli.io/v1alpha1/Instance") }}
{{- range (lookup "platform.chatcli.io/v1alpha1" "Instance" "" "").items }}
{{- if not (has .metadata.namespace ($.Values.permissions.instances | default list)) }}
{{- $idle = append $idle .metadata.namespace | uniq }}
{{- end }}
{{- end }}
{{- end }}
{{- if $idle }}

Opsdeck does not run the ChatCLI Instances in {{ join ", " $idle }}. To run them, upgrade the release with
--reset-then-reuse-values --set 'permissions.instances={ {{- concat (.Values.permissions.instances | default list) $idle | join "," -}} }'.
{{- /* Before the first installation, only the operator can have defined the kind. */}}
{{- else if and (not .Values.permissions.instances) .Release.IsInstall (.Capabilities.APIVersions.Has "platform.chatcli.io/v1alpha1/Instance") }}

Opsdeck runs no ChatCLI Instance until you list its namespace. Upgrade the release with
--reset-then-reuse-values --set 'permissions.instances={NAMESPACE}'.
{{- end }}
{{- if and (not .Values.apiKeys.existingSecret) (lookup "v1" "Secret" .Release.Namespace "chatcli-operator-secrets") }}

The API keys of the ChatCLI operator need an upgrade of the release with
--reset-then-reuse-values --set apiKeys.existingSecret=chatcli-operator-secrets.
{{- end }}
{{- if and .Values.permissions.instances (not (.Values.instances).imageTag) }}
Instances without an image tag run latest. Pin a version with instances.imageTag.
{{- end }}
{{- if not .Values.crds.install }}

This release does not upgrade the custom resources. If they are the ChatCLI operator's, take them
over when you uninstall it, along with its roles for people: see "Replace the operator" in the manual.
{{- end }}
{{- end }}
