kind: PodDisruptionBudget
metadata: {name: db, namespace: shop}
spec: {minAvailable: 1, selector: {matchLabels: {app: db}}}
status: {currentHealthy: 1, desiredHealthy: 1, disruptionsAllowed: 0, expectedPods: 1}
---
kind: Pod
metadata: {name: db, namespace: shop, labels: {app: db}}
spec: {containers: [{name: db}], nodeName: one}
status: {conditions: [{type: Ready, status: 'True'}], phase: Running}
---
kind: Node
metadata: {name: one}
spec: {unschedulable: true}
