apiVersion: apps/v1
kind: Deployment
metadata:
  name: rentals
  labels: {app.kubernetes.io/instance: {{ .Release.Name }}, app.kubernetes.io/version: {{ quote .Values.rentals }}}
  annotations: {{ toJson .Values.stamps }}
spec:
  replicas: 2
  selector: {matchLabels: {app: rentals}}
  strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}
  template:
    metadata:
      labels: {app: rentals, app.kubernetes.io/version: {{ quote .Values.rentals }}}
      annotations: {{ toJson .Values.stamps }}
    spec:
      terminationGracePeriodSeconds: 10
      hostAliases: [{ip: {{ .Values.provider.ip }}, hostnames: [{{ .Values.provider.host }}]}]
      containers:
        - name: rentals
          image: localhost/rentals:{{ .Values.rentals }}
          command: [gunicorn, --bind, ":8000", --threads, "8", rentals]
          env:
            - {name: LOG_FORMAT, value: json}
            - {name: PRICING_URL, value: "http://pricing:9000"}
            - {name: DOCKS_URL, value: "http://{{ .Values.provider.host }}"}
            {{- include "bikes.database" . | nindent 12 }}
          ports: [{containerPort: 8000}]
          readinessProbe: {httpGet: {path: /healthz, port: 8000}, periodSeconds: 3, timeoutSeconds: 10}
          lifecycle: {preStop: {sleep: {seconds: 4}}}
          resources: {requests: {cpu: 100m, memory: 64Mi}}
