# The host that the worker calls: api, or gateway, which adds nginx with its access log.
entry: api
workers: 1
image: localhost/payments:stable
selector: api
targetPort: 8080
# The variables of api.py, from a ConfigMap and from the pod template.
settings: {CURRENCY: EUR}
env: {VERSION: "1"}
# Mounted as a file, so it changes without a restart.
discount: "0"
