# Errors of the kubelet and the container runtimes. The classes are those of `StartError`. The rule
# removes backslashes, so that a phrase after an escaped line break follows an "n".

- id: memory-limit
  any: ["OOM-killed", "read init-p: connection reset", "set memory limit"]
  matchCase: true
  class: MemoryLimit
  matches:
    - "unable to start container process: container init was OOM-killed (memory limit too low?)"
    - "unable to start container process: read init-p: connection reset by peer"
    - "unable to set memory limit to 4096 (current usage: 90112, peak usage: 90112)"

- id: gpu-driver
  any: ["*nvidia-container-cli"]
  matchCase: true
  class: GpuDriver
  matches:
    - "Auto-detected mode as 'legacy'nnvidia-container-cli: initialization error: nvml error: driver not loaded"

- id: windows-version
  any: ["does not match the host operating system", "0xc0370101"]
  matchCase: true
  class: WindowsVersion
  matches:
    - "The container operating system does not match the host operating system. (0xc0370101)"

- id: named-user
  any: ["non-numeric user"]
  matchCase: true
  class: NamedUser
  matches:
    - "container has runAsNonRoot and image has non-numeric user (app), cannot verify user is non-root"

- id: root-user
  any: ["runAsNonRoot", "non-root policy"]
  matchCase: true
  class: RootUser
  matches:
    - "container has runAsNonRoot and image will run as root"
    - "container's runAsUser breaks non-root policy"

- id: unknown-user
  any: ["unable to find user*", "no users found"]
  matchCase: true
  class: UnknownUser
  matches:
    - "unable to find user app: no matching entries in passwd file"
    - "failed to generate spec: no users found"

- id: security-profile
  any: ["seccomp profile*", "*apparmor*"]
  matchCase: true
  class: SecurityProfile
  matches:
    - 'cannot load seccomp profile "/var/lib/kubelet/seccomp/audit.json"'
    - "failed to generate apparmor spec opts: apparmor profile not found strict"

- id: working-directory
  any: ["chdir to cwd"]
  matchCase: true
  class: WorkingDirectory
  matches:
    - 'chdir to cwd ("/app") set in config.json failed: permission denied'

- id: mount
  any: ["subPath*", "volume-subpaths", "error mounting"]
  matchCase: true
  class: Mount
  matches:
    - 'failed to prepare subPath for volumeMount "config" of container "app"'
    - 'error mounting "/var/lib/kubelet/pods/1/volume-subpaths/config/app/0" to rootfs at "/etc/app"'

- id: platform
  any: ["exec format error", "Exec format error"]
  matchCase: true
  class: Platform
  matches:
    - "exec /app/server: exec format error"
    - "exec container process `/app/server`: Exec format error"

- id: command
  any: ["*exec: ", "executable file*"]
  matchCase: true
  class: Command
  matches:
    - 'unable to start container process: exec: "serve": executable file not found in $PATH'

- id: no-command
  any: ["no command specified", "No command specified"]
  matchCase: true
  class: NoCommand
  matches:
    - "failed to generate spec: no command specified"
    - "Error response from daemon: No command specified"
