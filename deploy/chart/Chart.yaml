apiVersion: v2
name: opsdeck
description: Finds incidents in Kubernetes clusters, explains them, and lets people decide what is done
type: application
version: 0.4.0
appVersion: 0.4.0
# The kubelet must support the preStop action `sleep`.
kubeVersion: ">=1.30.0-0"
