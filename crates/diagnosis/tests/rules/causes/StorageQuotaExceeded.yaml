kind: StatefulSet
metadata: {name: db, namespace: shop}
spec: {replicas: 1}
---
kind: Event
metadata: {name: '11:50:00', namespace: shop}
involvedObject: {name: db, namespace: shop, kind: StatefulSet}
lastTimestamp: '2026-01-01T11:50:00Z'
message: 'create Claim data-db-0 for Pod db-0 in StatefulSet db failed error: persistentvolumeclaims "data-db-0" is forbidden: exceeded quota: team, requested: requests.storage=10Gi, used: requests.storage=95Gi, limited: requests.storage=100Gi'
reason: FailedCreate
