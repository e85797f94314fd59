{{- $name := include "opsdeck.name" . }}
{{- $path := include "opsdeck.basePath" . | default "/" }}
{{- if .Values.ingress.enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "opsdeck.metadata" . | nindent 2 }}
  {{- with .Values.ingress.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  rules:
    - host: {{ include "opsdeck.host" . }}
      http:
        paths:
          - path: {{ $path }}
            pathType: Prefix
            backend: {service: {name: {{ $name }}, port: {name: http}}}
  {{- with .Values.ingress.tlsSecretName }}
  tls:
    - hosts: [{{ include "opsdeck.host" $ }}]
      secretName: {{ . }}
  {{- end }}
{{- end }}
{{- if .Values.httpRoute.enabled }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  {{- include "opsdeck.metadata" . | nindent 2 }}
  {{- with .Values.httpRoute.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs: {{- toYaml .Values.httpRoute.parentRefs | nindent 4 }}
  hostnames: [{{ include "opsdeck.host" . }}]
  rules:
    - matches: [{path: {type: PathPrefix, value: {{ $path }}}}]
      backendRefs: [{name: {{ $name }}, port: {{ .Values.service.port }}}]
      {{- with .Values.httpRoute.timeouts }}
      timeouts: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
