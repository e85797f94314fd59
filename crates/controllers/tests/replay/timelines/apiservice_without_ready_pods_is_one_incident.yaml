# The pods behind an aggregated API crash, so its APIService becomes unavailable. The incident
# belongs to their namespace.
start:
  - {node: "node-{1..3}"}
  - {deployment: keda/metrics-apiserver}
  - patch: Service/keda/metrics-apiserver
    with: {spec: {ports: [{port: 443, targetPort: 8080, protocol: TCP}]}}
  - apply:
      apiVersion: apiregistration.k8s.io/v1
      kind: APIService
      metadata: {name: v1beta1.external.metrics.k8s.io}
      spec:
        group: external.metrics.k8s.io
        version: v1beta1
        groupPriorityMinimum: 100
        versionPriority: 100
        service: {namespace: keda, name: metrics-apiserver, port: 443}
      status:
        conditions:
          - type: Available
            status: "True"
            reason: Passed
            lastTransitionTime: "2026-09-23T00:53:20Z"
at 1m:
  - crash: keda/metrics-apiserver
    exit: 2
    lines: ["panic: runtime error: invalid memory address or nil pointer dereference"]
at 1m2s:
  - patch: APIService/v1beta1.external.metrics.k8s.io
    with:
      status:
        conditions:
          - type: Available
            status: "False"
            reason: MissingEndpoints
            message: 'endpoints for service/metrics-apiserver in "keda" have no addresses with port name ""'
            lastTransitionTime: "2026-09-23T12:01:02Z"
end: 4m30s
expect:
  incidents:
    - {object: keda/metrics-apiserver, at: 1m..3m30s}
  pages:
    - {object: keda/metrics-apiserver, at: 1m..3m30s}
  proposals: []
