kind: PersistentVolumeClaim
metadata: {name: data, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}, volumeName: disk}
status:
  capacity: {storage: 5Gi}
  conditions: [{type: ControllerResizeError, status: 'True', message: quota reached}]
  phase: Bound
