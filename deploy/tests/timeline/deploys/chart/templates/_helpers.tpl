{{- define "bikes.database" -}}
- {name: PGHOST, value: db}
- {name: PGUSER, value: bikes}
- {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
{{- end }}
