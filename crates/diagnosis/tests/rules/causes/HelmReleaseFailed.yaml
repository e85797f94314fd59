apiVersion: v1
kind: Secret
metadata:
  name: sh.helm.release.v1.web.v9
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {name: web, status: deployed, owner: helm, version: '9'}
---
apiVersion: v1
kind: Secret
metadata:
  name: sh.helm.release.v1.web.v10
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {name: web, status: failed, owner: helm, version: '10'}
