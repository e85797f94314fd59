kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: shop}
spec: {maxReplicas: 5, minReplicas: 2, scaleTargetRef: {name: web, kind: Deployment}}
status:
  conditions:
  - {type: AbleToScale, reason: SucceededGetScale, status: 'True'}
  - type: ScalingLimited
    reason: TooManyReplicas
    status: 'True'
    lastTransitionTime: '2026-01-01T11:00:00Z'
    message: the desired replica count is more than the maximum replica count
