# Errors of the volume controller about the volume that a claim names.

- id: too-small
  any: ["too small"]
  matchCase: true
  cause: VolumeTooSmall
  matches:
    - "requested PV is too small"

- id: other-mode
  any: ["accessMode*", "volumeMode*"]
  matchCase: true
  cause: VolumeAccessModeMismatch
  matches:
    - "incompatible accessMode"
    - "incompatible volumeMode"

- id: other-class
  any: ["storageClassName"]
  matchCase: true
  cause: StorageClassMissing
  matches:
    - "storageClassName does not match"
