# The stamps replace the pod at each deploy, so it has a rolling update, unlike the one in workloads.yaml.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pricing
  labels: {app.kubernetes.io/instance: {{ .Release.Name }}, app.kubernetes.io/version: {{ quote .Values.pricing }}}
  annotations: {{ toJson .Values.stamps }}
spec:
  selector: {matchLabels: {app: pricing}}
  template:
    metadata:
      labels: {app: pricing, app.kubernetes.io/version: {{ quote .Values.pricing }}}
      annotations: {{ toJson .Values.stamps }}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: pricing
          image: localhost/pricing:{{ .Values.pricing }}
          command: [python3, pricing.py]
          envFrom: [{configMapRef: {name: tariffs}}]
          ports: [{containerPort: 9000}]
          readinessProbe: {tcpSocket: {port: 9000}, periodSeconds: 2, timeoutSeconds: 10}
          lifecycle: {preStop: {sleep: {seconds: 4}}}
          resources: {requests: {cpu: 100m, memory: 32Mi}, limits: {memory: 192Mi}}
