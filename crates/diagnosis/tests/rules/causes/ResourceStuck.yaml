apiVersion: example.com/v1
kind: Queue
metadata: {name: orders, namespace: shop}
status: {health: {healthy: false}}
