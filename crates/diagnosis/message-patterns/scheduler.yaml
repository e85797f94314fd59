# Texts of the plugins in `pkg/scheduler/framework/plugins` of Kubernetes. The classes are those of
# `Filter`.

- id: cordon
  any: ["were unschedulable"]
  matchCase: true
  class: Cordon
  matches:
    - "node(s) were unschedulable"

- id: taint
  any: ["had taint*", "had untolerated taint*"]
  matchCase: true
  class: Taint
  matches:
    - "node(s) had taints that the pod didn't tolerate"
    - "node(s) had untolerated taint {dedicated: gpu}"

- id: labels
  any:
    - "match Pod's node affinity"
    - "match node selector*"
    - "match scheduler-enforced node affinity"
    - "match the requested node name"
    - "satisfy plugin(s) [NodeAffinity]"
    - "filtered out by the prefilter result"
    - "pod affinity terms conflict"
  matchCase: true
  class: Labels
  matches:
    - "node(s) didn't match Pod's node affinity/selector"
    - "node(s) didn't match node selector"
    - "node(s) didn't match scheduler-enforced node affinity"
    - "node(s) didn't match the requested node name"
    - "node(s) didn't satisfy plugin(s) [NodeAffinity]"
    - "node is filtered out by the prefilter result"
    - "pod affinity terms conflict"

- id: node-features
  any: ["match Pod's required features"]
  matchCase: true
  class: NodeFeatures
  matches:
    - "node(s) didn't match Pod's required features"

- id: pod-count
  any: ["Too many pods", "Insufficient pods"]
  matchCase: true
  class: PodCount
  matches:
    - "Too many pods"
    - "Insufficient pods"

- id: resources
  any: ["Insufficient "]
  matchCase: true
  class: Resources
  matches:
    - "Insufficient nvidia.com/gpu"

- id: host-ports
  any: ["have free ports"]
  matchCase: true
  class: HostPorts
  matches:
    - "node(s) didn't have free ports for the requested pod ports"

- id: pod-anti-affinity
  any: ["anti-affinity rules"]
  matchCase: true
  class: PodAntiAffinity
  matches:
    - "node(s) didn't satisfy existing pods anti-affinity rules"

- id: pod-affinity
  any: ["pod affinity rules"]
  matchCase: true
  class: PodAffinity
  matches:
    - "node(s) didn't match pod affinity rules"

- id: topology-spread
  any: ["topology spread"]
  matchCase: true
  class: TopologySpread
  matches:
    - "node(s) didn't match pod topology spread constraints"

- id: exclusive-volume
  any: ["ReadWriteOncePod", "had no available disk*"]
  matchCase: true
  class: ExclusiveVolume
  matches:
    - "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode"
    - "node(s) had no available disk"

- id: volume-count
  any: ["exceed max volume count"]
  matchCase: true
  class: VolumeCount
  matches:
    - "node(s) exceed max volume count"

- id: storage-capacity
  any: ["enough free storage"]
  matchCase: true
  class: StorageCapacity
  matches:
    - "node(s) did not have enough free storage"

- id: free-volume
  any: ["available persistent volumes to bind"]
  matchCase: true
  class: FreeVolume
  matches:
    - "node(s) didn't find available persistent volumes to bind"

- id: volume-location
  any:
    - "volume node affinity conflict"
    - "PersistentVolume's node affinity"
    - "no available volume zone"
    - "satisfy plugin(s) [VolumeBinding]"
  matchCase: true
  class: VolumeLocation
  matches:
    - "node(s) had volume node affinity conflict"
    - "node(s) didn't match PersistentVolume's node affinity"
    - "node(s) had no available volume zone"
    - "node(s) didn't satisfy plugin(s) [VolumeBinding]"

- id: claim
  any:
    - "PersistentVolumeClaim*"
    - "persistentvolumeclaim*"
    - "persistentvolume \""
    - "non-existent pv*"
    - "binding volumes"
  matchCase: true
  class: Claim
  matches:
    - "pod has unbound immediate PersistentVolumeClaims"
    - 'persistentvolumeclaim "readwriteoncepod-data" not found'
    - 'persistentvolume "data" not found'
    - "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)"
    - 'running PreBind plugin "VolumeBinding": binding volumes: context deadline exceeded'

- id: devices
  any: ["allocate all claims", "resourceclaim*", "ResourceClaim*", "device class*"]
  matchCase: true
  class: Devices
  matches:
    - "cannot allocate all claims"
    - 'resourceclaim.resource.k8s.io "gpu" not found'
    - 'pod "shop/web": ResourceClaim not created yet'
    - "request gpu: device class gpu.example.com does not exist"

- id: no-nodes
  any: ["no nodes available to schedule"]
  matchCase: true
  class: NoNodes
  matches:
    - "no nodes available to schedule pods"
