apiVersion: batch/v1
kind: Job
metadata:
  name: db-migrate
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: migrate
          image: localhost/rentals:{{ .Values.rentals }}
          command: [python3, manage.py, migrate, --noinput]
          env: {{- include "bikes.database" . | nindent 12 }}
