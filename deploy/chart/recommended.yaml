# helm install opsdeck deploy/chart --namespace opsdeck -f deploy/chart/recommended.yaml
permissions:
  # An incident names the edit of a ConfigMap that has caused it.
  configMaps: true
  # Approved fixes change workloads and restore ConfigMaps. They cannot change nodes, or run
  # commands in containers. The namespaces of Kubernetes, of Opsdeck and of `teams` get no fixes,
  # unless `remediationNamespaces` or a team's `fixes` names them.
  remediation: configmaps
workloadLogs:
  # Operators read the masked logs of every workload in their namespaces, also of a healthy dependency.
  enabled: true
