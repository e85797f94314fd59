# worker → gateway (nginx, optional) → api
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {{ toJson .Values.settings }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: files}
data:
  discount: {{ quote .Values.discount }}
  api.py: {{ .Files.Get "api.py" | toJson }}
---
apiVersion: v1
kind: Service
metadata: {name: api}
spec:
  selector: {app: {{ .Values.selector }}}
  ports: [{port: 80, targetPort: {{ .Values.targetPort }}}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  annotations: {release: {{ quote .Release.Revision }}}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata:
      labels: {app: api}
      annotations: {checksum/settings: {{ toJson .Values.settings | sha256sum | quote }}}
    spec:
      terminationGracePeriodSeconds: 3
      volumes: [{name: files, configMap: {name: files}}]
      containers:
        - name: api
          image: {{ .Values.image }}
          command: [python3, /etc/api/api.py]
          envFrom: [{configMapRef: {name: settings}}]
          env:
            {{- range $name, $value := .Values.env }}
            - {name: {{ $name }}, value: {{ quote $value }}}
            {{- end }}
          ports: [{containerPort: 8080}]
          readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 3, timeoutSeconds: 10}
          lifecycle: {preStop: {sleep: {seconds: 2}}}
          volumeMounts: [{name: files, mountPath: /etc/api}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker}
spec:
  replicas: {{ .Values.workers }}
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: worker
          image: localhost/busybox:1
          env: [{name: CATALOG_URL, value: "http://{{ .Values.entry }}/price"}]
          command:
            - sh
            - -c
            - |
              while sleep 1; do
                case $(wget -q -O - $CATALOG_URL) in
                  *price*) echo "INFO offer updated" ;;
                  *) echo "ERROR cannot update the offer: the response has no price" ;;
                esac
              done
{{- if eq .Values.entry "gateway" }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: gateway}
data:
  nginx.conf: |
    daemon off;
    error_log stderr warn;
    events {}
    http {
      access_log /dev/stdout;
      server { location / { proxy_pass http://api; } }
    }
---
apiVersion: v1
kind: Service
metadata: {name: gateway}
spec:
  selector: {app: gateway}
  ports: [{port: 80}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: gateway}
spec:
  selector: {matchLabels: {app: gateway}}
  template:
    metadata: {labels: {app: gateway}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: config, configMap: {name: gateway}}, {name: temporary, emptyDir: {}}]
      containers:
        - name: gateway
          image: localhost/nginx:stable
          command: [nginx, -e, stderr, -c, /etc/gateway/nginx.conf]
          readinessProbe: {tcpSocket: {port: 80}, periodSeconds: 3, timeoutSeconds: 10}
          volumeMounts: [{name: config, mountPath: /etc/gateway}, {name: temporary, mountPath: /var/lib/nginx}]
{{- end }}
