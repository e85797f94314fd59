kind: StatefulSet
metadata: {name: cart, namespace: shop}
spec: {replicas: 1, template: {spec: {containers: [{name: app, ports: [{containerPort: 8080}]}]}}}
status: {readyReplicas: 1}
---
kind: ResourceQuota
metadata: {name: team, namespace: shop}
status: {hard: {services: '5'}, used: {services: '5'}}
---
kind: Service
metadata: {name: search, namespace: shop}
