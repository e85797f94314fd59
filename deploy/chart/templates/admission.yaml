{{- /* The binding of a policy, and the start of the policy. */}}
{{- define "opsdeck.admissionPolicy" -}}
{{- $name := printf "%s.%s-%s" .root.Release.Namespace (include "opsdeck.name" .root) .name -}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "opsdeck.labels" .root | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  {{- with .root.Values.watchNamespaces }}
  matchResources:
    namespaceSelector:
      matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ append . $.root.Release.Namespace | uniq | toJson }}}]
  {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "opsdeck.labels" .root | nindent 4 }}
{{- end }}

{{- if (.Values.admission).enabled }}
{{- $account := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "opsdeck.name" .) }}
{{- $users := append (.Values.admission.exemptUsers | default list) $account | toJson }}
{{- $groups := .Values.admission.exemptGroups | default list | toJson }}
{{- $isTrusted := printf "request.userInfo.username in %s || request.userInfo.?groups.orValue([]).exists(name, name in %s)" $users $groups }}
{{- /* The annotations that people set. All others with the prefix are records. */}}
{{- $settings := list "client-namespaces" "dashboard-url" "forge" "ignore" "metrics-namespaces" "network-policy" "owners"
  "pod-disruption-budget" "require-sign-in" "service-monitor" "service-monitor-labels" "weekly-review" }}
{{ include "opsdeck.admissionPolicy" (dict "root" . "name" "records") }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [platform.chatcli.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: ["*", "*/status"]
  matchConditions:
    - name: others
      expression: {{ printf "!(%s)" $isTrusted | quote }}
  variables:
    - name: old
      expression: "oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})"
    - name: new
      expression: "object.metadata.?annotations.orValue({})"
    - name: changed
      expression: >-
        (variables.old.map(key, key) + variables.new.map(key, key)).filter(key,
          key.startsWith('opsdeck.io/') && !(key.substring(11) in {{ toJson $settings }})
          && variables.old[?key] != variables.new[?key])
    # The conditions of the old and of the new object that tell what Opsdeck has decided or counted.
    - name: conditions
      expression: >-
        [oldObject, object].map(version, version == null ? [] : version.?status.?conditions.orValue([])
          .filter(condition, condition.?type.orValue('').startsWith('opsdeck.io/')))
  validations:
    - expression: size(variables.changed) == 0
      reason: Forbidden
      messageExpression: >-
        'Only Opsdeck writes the annotation ' + variables.changed[0]
        + '. Leave it as it is, or add the user to admission.exemptUsers of the chart.'
    - expression: variables.conditions[0] == variables.conditions[1]
      reason: Forbidden
      message: Only Opsdeck writes the conditions opsdeck.io/*. Leave them as they are, or add the user to admission.exemptUsers of the chart.
{{ include "opsdeck.admissionPolicy" (dict "root" . "name" "audit") }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [platform.chatcli.io]
        apiVersions: ["*"]
        operations: [UPDATE, DELETE]
        resources: [auditevents]
  variables:
    - name: isTrusted
      expression: {{ quote $isTrusted }}
  validations:
    # Finalizers can change and owners can go, so that the garbage collector finishes its work.
    - expression: >-
        request.operation != 'UPDATE' || (object.?spec == oldObject.?spec && (variables.isTrusted || (
          object.metadata.?labels == oldObject.metadata.?labels
          && object.metadata.?annotations == oldObject.metadata.?annotations
          && object.metadata.?ownerReferences.orValue([]).all(owner,
            owner in oldObject.metadata.?ownerReferences.orValue([])))))
      reason: Forbidden
      message: An audit event cannot be changed.
    # Without the last condition, the deletion of a namespace would never finish.
    - expression: >-
        request.operation != 'DELETE' || variables.isTrusted || namespaceObject.status.phase == 'Terminating'
      reason: Forbidden
      message: Only the retention of Opsdeck deletes audit events. Set retention.auditEvents of the chart, or add the user to admission.exemptUsers.
{{- end }}
