# Reasons of Karpenter and the cluster autoscaler to add no node. The classes are those of `Decision`.

- id: launch-failed
  any: ["after failed scale-up", "not ready for scale-up"]
  matchCase: true
  class: LaunchFailed
  matches:
    - "pod didn't trigger scale-up: 1 in backoff after failed scale-up"
    - "pod didn't trigger scale-up: 1 not ready for scale-up"

- id: at-limit
  any:
    - "exceed limits for"
    - "limits have been exhausted"
    - "max node group size reached"
    - "limit reached"
    - "max total nodes"
  matchCase: true
  class: AtLimit
  matches:
    - 'Failed to schedule pod, all available instance types exceed limits for nodepool "default"'
    - "Failed to schedule pod, node limits have been exhausted for nodepool"
    - "pod didn't trigger scale-up: 2 max node group size reached"
    - "pod didn't trigger scale-up: 1 max cluster cpu limit reached"
    - "pod didn't trigger scale-up: max total nodes in cluster reached"

- id: no-machine-type
  any: ["no instance type*"]
  matchCase: true
  class: NoMachineType
  matches:
    - "Failed to schedule pod, no instance type has enough resources"
