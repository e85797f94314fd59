# The pods are too busy for their probes. They get more replicas, and none of them is deleted.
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
      status:
        currentReplicas: 4
        desiredReplicas: 4
at 1m:
  - patch: HorizontalPodAutoscaler/shop/search
    with:
      status:
        currentMetrics: [{type: Resource, resource: {name: cpu, current: {averageUtilization: 190}}}]
        conditions:
          - type: ScalingLimited
            status: "True"
            reason: TooManyReplicas
            message: the desired replica count is more than the maximum replica count
            lastTransitionTime: "2026-09-23T12:01:00Z"
  - unready: shop/search
    message: 'Get "http://10.244.1.7:8080/ready": context deadline exceeded (Client.Timeout exceeded while awaiting headers)'
end: 8m
expect:
  incidents:
    - {object: shop/search}
  pages:
    - {object: shop/search}
  proposals:
    - {object: shop/search, actions: AdjustHPA}
