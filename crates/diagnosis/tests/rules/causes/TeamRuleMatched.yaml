kind: Pod
metadata: {name: billing, namespace: shop, creationTimestamp: '2026-01-01T11:00:00Z'}
spec: {containers: [{name: app}], nodeName: one}
status:
  phase: Running
  conditions:
  - {type: PodScheduled, status: 'True'}
  - {type: Ready, status: 'False', lastTransitionTime: '2026-01-01T11:30:00Z'}
  containerStatuses:
  - name: app
    ready: false
    restartCount: 12
    state: {waiting: {reason: CrashLoopBackOff}}
    lastState: {terminated: {exitCode: 1, startedAt: '2026-01-01T11:58:00Z', finishedAt: '2026-01-01T11:58:40Z'}}
---
kind: Log
namespace: shop
pod: billing
container: app
previous: the licence has expired
---
kind: Rules
rules:
- id: licence-expired
  any: [licence has expired]
  title: licence expired
  advice: Renew the licence, and restart the pods.
