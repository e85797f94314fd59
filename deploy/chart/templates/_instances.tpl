{{- /* The values under `instances` are missing after `helm upgrade --reuse-values` from a chart without them. */}}

{{- define "opsdeck.instanceVariables" -}}
{{- $pairs := list }}
{{- range $instance, $targets := (.Values.instances).watchNamespaces }}
{{- range $targets }}
{{- $pairs = append $pairs (printf "%s=%s" $instance .) }}
{{- end }}
{{- end }}
OPSDECK_MANAGE_INSTANCES: {{ join "," .Values.permissions.instances | quote }}
OPSDECK_INSTANCE_WATCH_NAMESPACES: {{ join "," $pairs | quote }}
OPSDECK_INSTANCE_IMAGE_TAG: {{ (.Values.instances).imageTag | default "" | quote }}
OPSDECK_AIOPS_INSTANCE: {{ (.Values.instances).aiops | default "" | quote }}
{{- end }}

{{- /* The namespaces that managed Instances may watch, and the names of their bindings there, as JSON.
`removable` also has the names for an empty list, which revokes the access. */}}
{{- define "opsdeck.watchers" -}}
{{- $targets := list }}
{{- $bindings := list }}
{{- $removable := list }}
{{- range $instance, $allowed := (.Values.instances).watchNamespaces }}
{{- if has (dir $instance) ($.Values.permissions.instances | default list) }}
{{- $names := list (printf "chatcli-watcher:%s" (replace "/" ":" $instance)) (printf "%s-watcher" (replace "/" "-" $instance)) }}
{{- $removable = concat $removable $names }}
{{- if $allowed }}
{{- $targets = concat $targets $allowed }}
{{- $bindings = concat $bindings $names }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson (dict "targets" (uniq $targets) "bindings" (uniq $bindings | sortAlpha) "removable" (uniq $removable | sortAlpha)) }}
{{- end }}

{{- /* Refuses an upgrade that takes away the right to delete a binding that Opsdeck has applied. */}}
{{- define "opsdeck.checkDroppedWatchers" -}}
{{- $api := "rbac.authorization.k8s.io/v1" }}
{{- $kept := (include "opsdeck.watchers" . | fromJson).removable }}
{{- $installed := lookup $api "ClusterRole" "" (printf "%s:instances-cleanup" (include "opsdeck.clusterName" .)) }}
{{- range $rule := $installed.rules }}
{{- range $name := $rule.resourceNames }}
{{- $parts := splitList ":" $name | rest }}
{{- if and $parts (not (has $name $kept)) (has (first $parts) $.Values.permissions.instances) }}
{{- $instance := join "/" $parts }}
{{- $found := list (lookup $api "ClusterRoleBinding" "" (printf "%s-watcher" (join "-" $parts))) }}
{{- range (lookup $api "RoleBinding" "" "").items }}
{{- if eq .metadata.name $name }}
{{- $found = append $found . }}
{{- end }}
{{- end }}
{{- range $binding := compact $found }}
{{- range $binding.metadata.managedFields }}
{{- if eq .manager "opsdeck-instances" }}
{{- fail (printf "instances.watchNamespaces no longer has %s, so its watcher would keep its rights: first upgrade with an empty list (%s: []), or remove the other namespaces from its spec.watcher. Opsdeck then deletes the %s %s. If Opsdeck does not run, delete it yourself." $instance $instance $binding.kind $binding.metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "opsdeck.checkInstances" -}}
{{- $managed := .Values.permissions.instances | default list }}
{{- $aiops := (.Values.instances).aiops | default "" }}
{{- $name := "^[a-z0-9-]{1,63}/[a-z0-9-]{1,63}$" }}
{{- if and (or $managed $aiops) (not .Values.permissions.console) }}
{{- fail "permissions.instances and instances.aiops need permissions.console: enable it, or remove them." }}
{{- end }}
{{- range $managed }}
{{- if and $.Values.watchNamespaces (not (has . $.Values.watchNamespaces)) }}
{{- fail (printf "permissions.instances contains %s, which Opsdeck does not watch: add it to watchNamespaces." .) }}
{{- end }}
{{- end }}
{{- with $aiops }}
{{- if not (regexMatch $name .) }}
{{- fail (printf "instances.aiops is %q: name the Instance as NAMESPACE/NAME, such as ai/main." .) }}
{{- end }}
{{- if and $.Values.watchNamespaces (not (has (dir .) $.Values.watchNamespaces)) }}
{{- fail (printf "instances.aiops is in %s, which Opsdeck does not watch: add it to watchNamespaces." (dir .)) }}
{{- end }}
{{- if not (or (has (dir .) $managed) $.Values.instances.aiopsSecrets) }}
{{- fail (printf "Opsdeck may not read the Secrets of %s: list them in instances.aiopsSecrets, or add %s to permissions.instances." . (dir .)) }}
{{- end }}
{{- end }}
{{- range $instance, $_ := (.Values.instances).watchNamespaces }}
{{- if not (regexMatch $name $instance) }}
{{- fail (printf "instances.watchNamespaces has the key %q: name the Instance as NAMESPACE/NAME, such as ai/main." $instance) }}
{{- end }}
{{- if not (or (has (dir $instance) $managed) (eq $instance $aiops)) }}
{{- fail (printf "instances.watchNamespaces has no effect for %s: add %s to permissions.instances, or remove the entry." $instance (dir $instance)) }}
{{- end }}
{{- end }}
{{- end }}
