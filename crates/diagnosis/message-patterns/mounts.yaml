# Errors of storage drivers and of `mount`. A reason completes "The node cannot mount the volume,
# because".

- id: denied
  any:
    - "permission denied"
    - "access denied"
    - "accessdenied"
    - "permissiondenied"
    - "unauthorized"
    - "not authorized"
    - "authorizationfailed"
  cause: VolumePermissionDenied
  reason: the storage system denies access
  advice: >-
    Correct the driver's credentials. Allow the node in the exports or rules of the storage system
    only if it is meant to use this storage.
  pt-BR:
    reason: o sistema de armazenamento nega o acesso
    advice: >-
      Corrija as credenciais do driver. Permita o nó nas exportações ou regras do sistema de
      armazenamento somente se ele deve usar esse armazenamento.
  matches:
    - "mount error(13): Permission denied"
    - "mount.nfs: access denied by server while mounting 10.0.3.7:/data"
    - "rpc error: code = PermissionDenied desc = api error AccessDenied"
    - "UnauthorizedOperation: You are not authorized to perform this operation"
    - 'Code="AuthorizationFailed"'

- id: missing-program
  any: ["/sbin/mount.<type>", "unknown filesystem type", "executable file not found"]
  cause: VolumeMountFailed
  reason: it lacks the mount program for this file system
  advice: Install the client on the node, for example nfs-common, cifs-utils or open-iscsi.
  pt-BR:
    reason: não tem o programa de montagem desse sistema de arquivos
    advice: Instale o cliente no nó, por exemplo nfs-common, cifs-utils ou open-iscsi.
  matches:
    - "bad option; for several filesystems (e.g. nfs, cifs) you might need a /sbin/mount.<type> helper program"
    - "mount: unknown filesystem type 'glusterfs'"
    - 'exec: "iscsiadm": executable file not found in $PATH'

- id: busy-device
  any: ["already mounted or", "apparently in use by the system"]
  cause: VolumeMountFailed
  reason: something else on the node uses the device
  advice: >-
    Look for a stale mount of the device. If multipathd has claimed the device, exclude it in
    /etc/multipath.conf.
  pt-BR:
    reason: outra coisa no nó usa o dispositivo
    advice: >-
      Procure uma montagem antiga do dispositivo. Se o multipathd o assumiu, adicione uma exceção em
      /etc/multipath.conf.
  matches:
    - "mount: /dev/sdb already mounted or mount point busy"
    - "/dev/sdb is apparently in use by the system; will not make a filesystem here!"

- id: damaged-file-system
  any: ["bad superblock", "*fsck*", "structure needs cleaning", "read superblock"]
  cause: VolumeMountFailed
  reason: its file system is damaged or has another type
  advice: >-
    Compare fsType and mountOptions with the disk. If they are right, take a snapshot and run fsck,
    which can lose damaged files.
  pt-BR:
    reason: o sistema de arquivos está corrompido ou é de outro tipo
    advice: >-
      Compare fsType e mountOptions com o disco. Se estiverem corretos, faça um snapshot e execute
      fsck, o que pode perder arquivos corrompidos.
  matches:
    - "wrong fs type, bad option, bad superblock on /dev/sdb"
    - "'fsck' found errors on device /dev/sdb but could not correct them"
    - "mount(2) system call failed: Structure needs cleaning"
    - "mount: can't read superblock on /dev/sdb"

- id: attach-limit
  any:
    - "attachmentlimitexceeded"
    - "attachment limit*"
    - "maximum number of data disks"
    - "maximum_persistent_disks"
  cause: VolumeMountFailed
  reason: it has attached its maximum number of volumes
  advice: Move the pod to another node, or lower the attach limit that the driver reports.
  pt-BR:
    reason: já anexou o número máximo de volumes
    advice: Mova o pod para outro nó ou reduza o limite de volumes anexados que o driver informa.
  matches:
    - "api error AttachmentLimitExceeded: the instance has reached its attachment limit"
    - "The maximum number of data disks allowed to be attached to a VM of this size is 4"
    - "Exceeded limit 'maximum_persistent_disks' on resource 'node-1'"

- id: unknown-server
  any: ["failed to resolve", "could not resolve", "name or service not known"]
  cause: VolumeMountFailed
  reason: the name of the storage server does not resolve
  advice: >-
    Correct the server address in the volume spec. The node resolves this name, and nodes usually
    cannot resolve Service names.
  pt-BR:
    reason: o nome do servidor de armazenamento não é resolvido
    advice: Corrija o servidor no volume. É o nó que resolve esse nome, e ele geralmente não resolve Services.
  matches:
    - "mount.nfs: Failed to resolve server nfs.example.com: Name or service not known"
    - "mount error: could not resolve address for files.example.com"

- id: unreachable-server
  any: ["connection timed out", "no route to host", "host is down", "nfs: connection refused"]
  cause: VolumeMountFailed
  reason: the storage server does not answer
  advice: >-
    Check that the storage server is running, and that its firewall allows traffic from the node.
  pt-BR:
    reason: o servidor de armazenamento não responde
    advice: Verifique se o servidor de armazenamento está em execução e se seu firewall admite o nó.
  matches:
    - "mount.nfs: Connection timed out"
    - "mount.nfs: No route to host"
    - "mount error(112): Host is down"
    - "mount.nfs: Connection refused"

- id: missing-disk
  any:
    - "invalidvolume.notfound"
    - "resourcenotfound"
    - "could not find disk*"
    - "given by server: no such file"
    - "\" does not exist"
  cause: VolumeMountFailed
  reason: the disk or the exported path does not exist
  advice: Correct the path or the ID in the PersistentVolume, or restore the data to a new volume.
  pt-BR:
    reason: o disco ou o caminho exportado não existe
    advice: Corrija o caminho ou o ID no PersistentVolume, ou restaure os dados em um novo volume.
  matches:
    - "api error InvalidVolume.NotFound"
    - 'Code="ResourceNotFound"'
    - "rpc error: code = NotFound desc = Could not find disk pvc-1"
    - "mount.nfs: mounting 10.0.3.7:/data failed, reason given by server: No such file or directory"
    - 'path "/mnt/disks/1" does not exist'

- id: slow-driver
  any:
    - "deadline exceeded"
    - "deadlineexceeded"
    - "timed out waiting for external-attacher"
    - "csi.sock*"
  cause: VolumeMountFailed
  reason: the storage driver does not answer in time
  advice: Check the pods of the storage driver, and their connection to the storage system.
  pt-BR:
    reason: o driver de armazenamento não responde a tempo
    advice: Verifique os pods do driver de armazenamento e sua conexão com o sistema de armazenamento.
  matches:
    - "rpc error: code = DeadlineExceeded desc = context deadline exceeded"
    - "timed out waiting for external-attacher of ebs.csi.aws.com CSI driver to attach volume vol-1"
    - "dial unix /var/lib/kubelet/plugins/ebs.csi.aws.com/csi.sock: connect: connection refused"
