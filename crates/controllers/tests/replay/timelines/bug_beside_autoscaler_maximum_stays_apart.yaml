# The load has nothing to do with the missing image, and further replicas would not start.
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
  - {rollout: shop/search, image: "registry.example.com/search:2.0"}
  - {fail-pull: shop/search, revision: 2}
end: 7m
expect:
  incidents:
    - {object: shop/search, cause: ImageNotFound}
    - {object: shop/search, cause: AutoscalerAtMaximum}
  pages: []
  proposals:
    - {actions: RollbackDeployment}
