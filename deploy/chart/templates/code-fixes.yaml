{{- if .Values.permissions.codeFixes }}
{{- $name := printf "%s-code-fixes" (include "opsdeck.name" .) }}
{{- $work := include "opsdeck.workNamespace" . }}
{{- /* Only explains a conflict. The manifests never depend on the cluster. */}}
{{- with lookup "v1" "Namespace" "" $work }}
{{- $owner := .metadata.annotations | default dict }}
{{- if or (ne (get $owner "meta.helm.sh/release-name") $.Release.Name) (ne (get $owner "meta.helm.sh/release-namespace") $.Release.Namespace) }}
{{- fail (printf "The namespace %s exists already. The chart would cut off its pods, and delete it with the release: set codeFixes.namespace to a new name." $work) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ quote $work }}
  labels:
    {{- include "opsdeck.labels" . | nindent 4 }}
    pod-security.kubernetes.io/enforce: restricted
---
# A team has one run at a time, and five a day. A quota of CPU or memory would refuse the pods of
# agents whose `resources` do not name both.
{{- $agents := include "opsdeck.agents" . | fromJsonArray | len }}
apiVersion: v1
kind: ResourceQuota
metadata:
  name: {{ $name }}
  namespace: {{ quote $work }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
spec:
  hard:
    pods: {{ mul 2 $agents | quote }}
    count/jobs.batch: {{ mul 20 $agents | quote }}
    services: "0"
    persistentvolumeclaims: "0"
---
# Independent of networkPolicy.enabled: no agent starts without this policy.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ quote $work }}
  labels: {{- include "opsdeck.labels" . | nindent 4 }}
  # Helm would delete the policy while an agent still runs. It is deleted with its namespace.
  annotations: {helm.sh/resource-policy: keep}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  egress:
    - to:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
          podSelector:
            matchLabels: {{- include "opsdeck.selector" . | nindent 14 }}
      ports: [{port: 8091, protocol: TCP}]
---
# A Service of its own, because the main one can be public. The server tells the pods of agents its
# own port numbers. Such a pod tries the dashboard's port, and continues only if that is blocked.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "opsdeck.labels" . | nindent 4 }}
    app.kubernetes.io/component: code-fixes
spec:
  type: ClusterIP
  selector: {{- include "opsdeck.selector" . | nindent 4 }}
  ports:
    - {name: code-fixes, port: 8091, targetPort: code-fixes}
    - {name: dashboard, port: 8090, targetPort: http}
{{- end }}
