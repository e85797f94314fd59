kind: Service
metadata: {name: web, namespace: shop, creationTimestamp: '2026-01-01T11:00:00Z'}
spec: {type: LoadBalancer, ports: [{port: 443}]}
status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}
---
kind: Event
metadata: {name: SyncLoadBalancerFailed, namespace: shop}
firstTimestamp: '2026-01-01T11:20:00Z'
involvedObject: {name: web, namespace: shop, kind: Service}
lastTimestamp: '2026-01-01T11:58:00Z'
message: TooManyLoadBalancers
reason: SyncLoadBalancerFailed
type: Warning
