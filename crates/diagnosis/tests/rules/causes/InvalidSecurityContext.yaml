kind: Pod
metadata: {name: web-0, namespace: shop}
spec: {containers: [{name: app, resources: {limits: {memory: 64Mi}}}], nodeName: one}
status:
  containerStatuses:
  - name: app
    ready: false
    state:
      waiting: {reason: CreateContainerConfigError, message: container has runAsNonRoot and image will run as root}
  phase: Pending
