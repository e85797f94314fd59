apiVersion: v1
kind: ConfigMap
metadata: {name: one, namespace: old, deletionTimestamp: '2026-01-01T11:00:00Z', finalizers: [example.com/keep]}
