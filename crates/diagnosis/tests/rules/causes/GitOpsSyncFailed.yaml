apiVersion: argoproj.io/v1
kind: Application
metadata: {name: store, namespace: shop}
spec: {destination: {server: 'https://kubernetes.default.svc'}}
status: {operationState: {message: hook failed, phase: Failed}, sync: {status: OutOfSync}}
