# An only replica is evicted while its next node is still joining. It serves again after two and a
# half minutes.
start:
  - {node: "node-{1..3}"}
  - {node: highmem-1, labels: {eks.amazonaws.com/nodegroup: highmem}}
  - {deployment: shop/search, startup: 30s}
  - patch: Deployment/shop/search
    with: {spec: {template: {spec: {nodeSelector: {eks.amazonaws.com/nodegroup: highmem}}}}}
at 50s:
  - {node: highmem-2, labels: {eks.amazonaws.com/nodegroup: highmem}}
  - patch: Node/highmem-2
    with:
      status:
        conditions:
          - type: Ready
            status: "False"
            reason: KubeletNotReady
            lastTransitionTime: "2026-09-23T12:00:50Z"
            message: "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady message:Network plugin returns error: cni plugin not initialized"
  - patch: Node/highmem-2
    with: {spec: {taints: [{key: node.kubernetes.io/not-ready, effect: NoSchedule}]}}
at 1m:
  - {drain: highmem-1}
at 3m:
  - {recover: highmem-2}
at 3m50s:
  - {delete: Node/highmem-1}
end: 5m40s
expect:
  incidents: []
  pages: []
  proposals: []
