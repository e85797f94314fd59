# The load ends one pod after another. The probe has served for a day, so it is not too strict.
start:
  - {node: "node-{1..3}"}
  - {deployment: shop/search, replicas: 4}
  - apply:
      apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: search, namespace: shop}
      spec:
        scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: search}
        minReplicas: 2
        maxReplicas: 4
        metrics:
          - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 70}}}
      status: {currentReplicas: 4, desiredReplicas: 4}
at 1m:
  - patch: HorizontalPodAutoscaler/shop/search
    with:
      status:
        currentMetrics: [{type: Resource, resource: {name: cpu, current: {averageUtilization: 190}}}]
        conditions:
          - {type: ScalingLimited, status: "True", reason: TooManyReplicas, lastTransitionTime: "2026-09-23T12:01:00Z"}
at 90s:
  - crash: shop/search
    pod: 1
    for: 5s
    exit: 137
    probe: &late 'Get "http://10.244.1.7:8080/live": context deadline exceeded'
at 150s:
  - {crash: shop/search, pod: 2, for: 5s, exit: 137, probe: *late}
at 210s:
  - {crash: shop/search, pod: 3, for: 5s, exit: 137, probe: *late}
end: 4m30s
expect:
  incidents: [{object: shop/search, cause: CPUOverload, at: 90s..100s, text: maximum of 4 replicas}]
  pages: []
  proposals: [{object: shop/search, actions: AdjustHPA, state: WaitingForApproval}]
