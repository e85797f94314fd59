kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: shop}
spec: {maxReplicas: 5, minReplicas: 2, scaleTargetRef: {name: web, kind: Deployment}}
status:
  conditions:
  - {type: AbleToScale, reason: SucceededGetScale, status: 'True'}
  - type: ScalingActive
    reason: FailedGetResourceMetric
    status: 'False'
    lastTransitionTime: '2026-01-01T11:00:00Z'
    message: 'the HPA was unable to compute the replica count: failed to get cpu utilization: missing request for cpu'
---
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {template: {spec: {containers: [{name: app}]}}}
status: {readyReplicas: 1}
