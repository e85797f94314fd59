# Memory, files, permissions, programs and their settings.
# developers/recipes.md#add-a-log-pattern describes the keys.

- id: disk-full
  any: ["no space left on device", "disk quota exceeded"]
  unless: ["shared memory segment", "inotify", "fsnotify", "device, watch"]
  cause: DiskFull
  reason: A disk is full.
  adviser: disk
  pt-BR:
    reason: Um disco está cheio.
  matches:
    - 'PANIC:  could not write to file "pg_wal/xlogtemp.29": No space left on device'
    - "OSError: [Errno 122] Disk quota exceeded"
  misses:
    - "inotify_add_watch: no space left on device"

# ENOSPC and EDQUOT of Linux, by their numbers. The error 28 of curl is a timeout.
- id: disk-full-by-number
  any:
    - "error 28"
    - "error number 28"
    - "errno 28"
    - "errno: 28"
    - "errno=28"
    - "errcode: 28"
    - "errno 122"
    - "errno: 122"
    - "errno=122"
  with: ["file", "write", "writing", "storage", "disk"]
  unless: ["curl", "timed out", "timeout", "inotify", "fsnotify", "watch*", "shared memory"]
  cause: DiskFull
  reason: A disk is full.
  adviser: disk
  pt-BR:
    reason: Um disco está cheio.
  matches:
    - "[ERROR] InnoDB: preallocating 18874368 bytes for file ./shop/orders.ibd failed with error 28"
    - "[ERROR] InnoDB: Operating system error number 28 in a file operation."
    - "ERROR Got error 28 from storage engine"
    - "ERROR Error writing file '/tmp/MYfd=12' (Errcode: 28)"
    - "ERROR cannot write the segment, errno=28"
    - "ERROR cannot write the segment, errno=122"
    - "ERROR cannot flush to disk: errno 28"
    - "ERROR cannot flush to disk: errno 122"
    - "ERROR cannot extend the file (errno: 28)"
    - "ERROR cannot extend the file (errno: 122)"
  misses:
    - "ERROR cannot fetch the file: cURL error 28"

- id: heap-full
  any: ["java.lang.outofmemoryerror", "heap out of memory"]
  with: ["heap"]
  cause: OutOfMemory
  reason: The heap of its runtime is full.
  adviser: heap
  pt-BR:
    reason: O heap do seu runtime está cheio.
  matches:
    - "java.lang.OutOfMemoryError: Java heap space"
    - "FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory"

- id: out-of-memory
  any:
    - "java.lang.outofmemoryerror"
    - "system.outofmemoryexception"
    - "runtime: out of memory"
    - "cannot allocate memory"
  unless: ["native thread", "shared memory segment"]
  cause: OutOfMemory
  reason: It needs more memory than it may use.
  adviser: memory
  pt-BR:
    reason: Ele precisa de mais memória do que pode usar.
  matches:
    - "java.lang.OutOfMemoryError: Metaspace"
    - "Unhandled exception. System.OutOfMemoryException: Insufficient memory to continue the execution of the program."
    - "fatal error: runtime: out of memory"
    - "OSError: [Errno 12] Cannot allocate memory"
  misses:
    - "java.lang.OutOfMemoryError: unable to create native thread"
    - "FATAL:  could not create shared memory segment: Cannot allocate memory"

- id: other-architecture
  any: ["exec format error"]
  cause: ImagePlatformMismatch
  adviser: architecture
  matches:
    - "exec /checkout: exec format error"

- id: variable-required
  any:
    - '" not set'
    - "missing required environment variable*"
    - "could not resolve placeholder"
    - "database is uninitialized and"
  cause: ConfigKeyMissing
  adviser: variable
  matches:
    - 'panic: environment variable "CART_SERVICE_ADDR" not set'
    - "Error: Missing required environment variables: API_URL, API_KEY"
    - Could not resolve placeholder 'db.url' in value "${db.url}"
    - "Error: Database is uninitialized and superuser password is not specified."

- id: redis-directory-read-only
  any: ["create append-only dir"]
  with: ["read-only file system"]
  cause: VolumePermissionDenied
  reason: It writes to a volume that is read-only.
  adviser: readOnlyVolume
  pt-BR:
    reason: Ele grava em um volume somente leitura.
  matches:
    - "# Can't open or create append-only dir appendonlydir: Read-only file system"

- id: data-directory-of-other-user
  any: ["has wrong ownership", "has invalid permissions", "create append-only dir"]
  cause: VolumePermissionDenied
  reason: It has no permission for the files of a volume.
  adviser: volumeOwner
  pt-BR:
    reason: Ele não tem permissão para os arquivos de um volume.
  matches:
    - 'FATAL:  data directory "/var/lib/postgresql/data" has wrong ownership'
    - 'FATAL:  data directory "/var/lib/postgresql/data" has invalid permissions'
    - "# Can't open or create append-only dir appendonlydir: Permission denied"

- id: command-not-found
  any: ["^exec /"]
  with: ["no such file"]
  cause: CommandNotFound
  reason: The image lacks its command, or the interpreter or C library that the command needs.
  advice: >-
    Correct the command or the image. A script with Windows line endings causes the same error.
  command: edit
  pt-BR:
    reason: >-
      Falta na imagem o comando, ou o interpretador ou a biblioteca C de que o comando precisa.
    advice: >-
      Corrija o comando ou a imagem. Um script com quebras de linha do Windows também falha dessa
      forma.
  matches:
    - "exec /app/checkout: no such file or directory"
  misses:
    - "ERROR cannot exec /app/hook: no such file or directory"

- id: volume-read-only
  any: ["read-only file system"]
  when: volumePath
  cause: VolumePermissionDenied
  reason: It writes to a volume that is read-only.
  adviser: readOnlyVolume
  pt-BR:
    reason: Ele grava em um volume somente leitura.
  matches:
    - "open /data/queue: read-only file system"

- id: volume-of-other-user
  any: ["permission denied", "operation not permitted"]
  when: volumePath
  cause: VolumePermissionDenied
  reason: It has no permission for the files of a volume.
  adviser: volumeOwner
  pt-BR:
    reason: Ele não tem permissão para os arquivos de um volume.
  matches:
    - "mkdir: cannot create directory '/data/queue': Permission denied"
    - "chmod: /data/queue: Operation not permitted"

- id: kernel-setting-denied
  any: &permission-errors
    - "read-only file system"
    - "bind: permission denied"
    - "(13: permission denied)"
    - "(13)permission denied"
    - "[errno 13] permission denied"
    - "eacces: permission denied"
    - "permission denied (os error 13)"
  with: ["/proc/sys/", "/sys/fs/", "sysctl*"]
  cause: InvalidSecurityContext
  reason: It changes a setting of the kernel, which containers may not do.
  advice: >-
    Set the kernel parameter on the node, in the pod's securityContext.sysctls, or in a privileged
    init container.
  command: edit
  pt-BR:
    reason: Ele altera uma configuração do kernel, o que não é permitido a contêineres.
    advice: >-
      Defina-a no nó, em securityContext.sysctls do pod ou em um contêiner de inicialização
      privilegiado.
  matches:
    - 'sysctl: setting key "vm.max_map_count": Read-only file system'
    - "PermissionError: [Errno 13] Permission denied: '/proc/sys/net/core/somaxconn'"
    - "mkdir /sys/fs/cgroup/shop: read-only file system"

- id: root-file-system-read-only
  any: ["read-only file system"]
  cause: InvalidSecurityContext
  reason: It writes to its root file system, which is read-only.
  advice: >-
    Mount an emptyDir volume at this path. Turn off readOnlyRootFilesystem only if the program must
    change the files of its image.
  command: edit
  pt-BR:
    reason: Ele grava no sistema de arquivos raiz, que é somente leitura.
    advice: >-
      Monte um volume emptyDir nesse caminho. Desative readOnlyRootFilesystem somente se o programa
      precisar alterar os arquivos da imagem.
  matches:
    - "OSError: [Errno 30] Read-only file system: '/app/cache'"

- id: port-denied
  any: *permission-errors
  with: ["bind: ", "bind() to", "bind to address", "listen eacces"]
  unless: ["unix"]
  cause: InvalidSecurityContext
  reason: Its user may not listen on its port.
  advice: >-
    Use a port of 1024 or higher, or lower the sysctl net.ipv4.ip_unprivileged_port_start of the
    pod.
  command: edit
  pt-BR:
    reason: Seu usuário não tem permissão para escutar na porta.
    advice: >-
      Use uma porta a partir de 1024 ou reduza o sysctl net.ipv4.ip_unprivileged_port_start do pod.
  matches:
    - "listen tcp :80: bind: permission denied"
    - "nginx: [emerg] bind() to 0.0.0.0:80 failed (13: Permission denied)"
    - "(13)Permission denied: AH00072: make_sock: could not bind to address 0.0.0.0:80"
    - "Error: listen EACCES: permission denied 0.0.0.0:80"
    - "failed to bind to address 0.0.0.0:80: Permission denied (os error 13)"
  misses:
    - "listen unix /run/shop.sock: bind: permission denied"

- id: file-denied
  any: *permission-errors
  cause: InvalidSecurityContext
  reason: Its security context does not allow a file or port that it needs.
  advice: Correct the security context, or use an image that is built to run as non-root.
  adviser: path
  command: edit
  pt-BR:
    reason: Seu contexto de segurança não permite um arquivo ou uma porta de que ele precisa.
    advice: Corrija o contexto de segurança ou use uma imagem para usuários que não sejam root.
  matches:
    - 'nginx: [emerg] mkdir() "/var/cache/nginx/client_temp" failed (13: Permission denied)'
    - "PermissionError: [Errno 13] Permission denied: 'shop.log'"

- id: variable-not-set
  any:
    - " is not set"
    - " not set"
    - " must be set"
    - " is required"
    - " is not defined"
    - " is missing"
    - "KeyError: '"
    - "resolve placeholder '"
    - " is undefined"
    - " is unset"
    - " must be defined"
    - " must be provided"
    - ": unbound variable"
    - ": parameter not set"
  unless: ["warn*", "default*", "NameError", "ReferenceError"]
  when: variableName
  cause: ConfigKeyMissing
  adviser: variable
  matches:
    - "fatal: DATABASE_URL is not set"
    - "Error: API_URL not set"
    - "Error: JWT_SECRET must be set"
    - "panic: API_KEY is required"
    - "Error: REDIS_URL is not defined"
    - "fatal: SMTP_HOST is missing"
    - "KeyError: 'DATABASE_URL'"
    - Failed to resolve placeholder 'DB_URL'
    - "Environment variable DEPLOY_STAGE is undefined"
    - "fatal: QUEUE_URL is unset"
    - "Error: QUEUE_URL must be defined"
    - "Error: QUEUE_URL must be provided"
    - "/entrypoint.sh: line 4: QUEUE_URL: unbound variable"
    - "/entrypoint.sh: 4: QUEUE_URL: parameter not set"
  misses:
    - WARN TRACING_URL is not set, tracing is off
    - LOG_LEVEL is not set, using the default
    - "Error: the id is required"
    - "KeyError: 'EURO'"
    - "FATAL: SSL is required"
    - "NameError: name 'TAX_RATE' is not defined"

- id: variable-not-found
  any: ["env var*", "environment variable*"]
  with: ["missing", "not find", "not found", "required"]
  unless: ["warn*", "default*", "info", "debug", "optional", "kubernetes_*", "file", "path"]
  when: variableName
  cause: ConfigKeyMissing
  adviser: variable
  matches:
    - "could not find env var WATCH_NAMESPACE"
    - "Missing required env vars: SMTP_HOST"
    - "panic: environment variable API_URL not found"
  misses:
    - "INFO optional environment variable LOG_LEVEL not found"

- id: file-watches-exhausted
  any: ["no space left on device"]
  with: ["inotify", "fsnotify", "device, watch"]
  advice: >-
    The node has run out of inotify watches, not disk space. Raise the sysctl
    fs.inotify.max_user_watches on the node, or watch fewer files.
  pt-BR:
    advice: >-
      O nó não tem mais observadores de arquivos livres, e o disco não é o motivo. Aumente o sysctl
      fs.inotify.max_user_watches no nó ou observe menos arquivos.
  matches:
    - "inotify_add_watch: no space left on device"
    - "ERROR fsnotify: cannot add /etc/shop: no space left on device"
    - "Error: ENOSPC: no space left on device, watch '/app/src'"

- id: too-many-open-files
  any: ["too many open files", "inotify watch limit", "number of file watchers", "emfile"]
  advice: >-
    Raise the limit of open files. If the application watches files, raise the sysctls
    fs.inotify.max_user_instances and fs.inotify.max_user_watches on the node.
  pt-BR:
    advice: >-
      Aumente o limite de arquivos abertos. Se a aplicação monitora arquivos, aumente os sysctls
      fs.inotify.max_user_instances e fs.inotify.max_user_watches no nó.
  matches:
    - "failed to create fsnotify watcher: too many open files"
    - "OSError: [Errno 28] inotify watch limit reached"
    - "Error: ENOSPC: System limit for number of file watchers reached, watch '/app/src'"
    - "Error: EMFILE, open '/app/cache/a'"

- id: gpu-not-requested
  any: ["cuda driver version is insufficient", "found no nvidia driver"]
  advice: >-
    Request a GPU in the container's limits. Without that, the container does not get the driver.
  adviser: gpu
  pt-BR:
    advice: Solicite uma GPU nos limites do contêiner. Só assim ele recebe o driver.
  matches:
    - "CUDA error: CUDA driver version is insufficient for CUDA runtime version"
    - "RuntimeError: Found no NVIDIA driver on your system."

- id: gpu-driver-missing
  any:
    - "could not load nvml"
    - "failed to initialize nvml"
    - "configure the nvidia container toolkit"
  advice: >-
    Install the driver and the NVIDIA Container Toolkit on the node. Make the NVIDIA runtime the
    default, or set it as the pod's runtimeClassName. Keep the pod off nodes without a GPU.
  pt-BR:
    advice: >-
      Instale o driver e o NVIDIA Container Toolkit no nó e use seu runtime como padrão ou como
      runtimeClassName do pod. Mantenha o pod fora dos nós sem GPU.
  matches:
    - "E0101 11:58:40.000000 1 factory.go:115] could not load NVML library: libnvidia-ml.so.1"
    - "Failed to initialize NVML: Unknown Error"
    - E0101 11:58:40.000000 1 factory.go:112] If this is a GPU node, did you configure the NVIDIA Container Toolkit?

- id: module-missing
  any:
    - "cannot find module"
    - "no module named"
    - "could not find or load main class"
    - "unable to access jarfile"
    - "cannot load such file"
    - "err_module_not_found"
    - "could not load file or assembly"
    - "failed opening required"
    - "bundler::gemnotfound"
  advice: >-
    Add the missing module to the image, or correct the path in the command. Also check whether a
    volume mount hides the module.
  pt-BR:
    advice: >-
      Adicione o módulo ausente à imagem ou corrija o caminho no comando. Um volume também pode
      ocultá-lo.
  matches:
    - "Error: Cannot find module '/app/server.js'"
    - "ModuleNotFoundError: No module named 'flask'"
    - "Error: Could not find or load main class com.example.Shop"
    - "Error: Unable to access jarfile /app/shop.jar"
    - "LoadError: cannot load such file -- pg"
    - "Error [ERR_MODULE_NOT_FOUND]: Cannot find package 'express'"
    - "System.IO.FileNotFoundException: Could not load file or assembly 'Npgsql'"
    - "PHP Fatal error: Failed opening required 'vendor/autoload.php'"
    - "Could not find pg-1.5.4 in locally installed gems (Bundler::GemNotFound)"

- id: runtime-differs
  any:
    - "unsupportedclassversionerror"
    - "version `glibc*"
    - "error while loading shared libraries"
    - "cannot open shared object file"
    - "error loading shared library"
    - "unsatisfiedlinkerror"
    - "you must install or update .net"
  advice: Use a base image with the runtime and the libraries for which the program was built.
  pt-BR:
    advice: >-
      Use uma imagem base com o runtime e as bibliotecas para os quais o programa foi compilado.
  matches:
    - "java.lang.UnsupportedClassVersionError: com/example/Shop has been compiled by a more recent version of the Java Runtime"
    - "/shop: /lib/x86_64-linux-gnu/libstdc++.so.6: version `GLIBCXX_3.4.30' not found (required by /shop)"
    - "/shop: error while loading shared libraries: libssl.so.3: cannot open shared object file"
    - "ImportError: libGL.so.1: cannot open shared object file: No such file or directory"
    - "Error loading shared library libstdc++.so.6: No such file or directory"
    - "java.lang.UnsatisfiedLinkError: no snappyjava in java.library.path"
    - "You must install or update .NET to run this application."

- id: cpu-instruction-missing
  any: ["illegal instruction", "cpu does not support x86-64-v"]
  advice: >-
    The CPU of the node lacks an instruction, often AVX. Use another CPU type, or a build for older
    CPUs.
  pt-BR:
    advice: >-
      Falta uma instrução na CPU do nó, muitas vezes AVX. Use outro tipo de CPU ou um build para
      CPUs mais antigas.
  matches:
    - Illegal instruction (core dumped)
    - "Fatal glibc error: CPU does not support x86-64-v2"

- id: argument-unknown
  any: ["flag provided but not defined", "unknown flag: ", "unrecognized arguments: "]
  advice: Correct the arguments. This version of the program does not recognize one of them.
  pt-BR:
    advice: Corrija os argumentos. Esta versão do programa não reconhece um deles.
  matches:
    - "flag provided but not defined: -workers"
    - "Error: unknown flag: --workers"
    - "shop.py: error: unrecognized arguments: --workers"

- id: user-unknown
  any: ["uid not found", "could not look up effective user id"]
  advice: >-
    The image has no user with this ID. Set runAsUser to the user of the image, or set USER and
    HOME.
  pt-BR:
    advice: >-
      A imagem não tem usuário com esse ID. Defina runAsUser com o usuário da imagem, ou defina USER
      e HOME.
  matches:
    - "KeyError: 'getpwuid(): uid not found: 1001'"
    - "initdb: could not look up effective user ID 1001: user does not exist"

- id: configuration-syntax
  any: ["yaml: line ", "yaml: unmarshal errors", "unknown directive"]
  advice: >-
    Correct the configuration at the position given in the error. The syntax must be valid for this
    image version.
  pt-BR:
    advice: >-
      Corrija a configuração no ponto citado no erro. Ela deve ser compatível com a versão da
      imagem.
  matches:
    - "error loading config: yaml: line 12: did not find expected key"
    - "error loading config: yaml: unmarshal errors:"
    - 'nginx: [emerg] unknown directive "proxy_pas" in /etc/nginx/conf.d/default.conf:7'

- id: shared-memory-full
  any: ["insufficient shared memory", "could not resize shared memory"]
  advice: "Give the container a larger /dev/shm: mount an emptyDir volume with medium Memory there."
  pt-BR:
    advice: "Dê ao contêiner um /dev/shm maior: monte ali um volume emptyDir com medium Memory."
  matches:
    - "ERROR: Unexpected bus error encountered in worker. This might be caused by insufficient shared memory (shm)."
    - 'ERROR:  could not resize shared memory segment "/PostgreSQL.1804289383" to 8388608 bytes: No space left on device'

- id: windows-line-ends
  any:
    - '$''\r'': command not found'
    - "m: bad interpreter"
    - '\r'': no such file'
    - '\r’: no such file'
  advice: >-
    A script has Windows line endings (CRLF). Convert them to LF, and rebuild the image or the
    ConfigMap.
  pt-BR:
    advice: >-
      Um script tem quebras de linha do Windows (CRLF). Converta-as para LF e gere novamente a
      imagem ou o ConfigMap.
  matches:
    - '/entrypoint.sh: line 2: $''\r'': command not found'
    - "bash: /entrypoint.sh: /bin/bash^M: bad interpreter: No such file or directory"
    - '/usr/bin/env: ''bash\r'': No such file or directory'
    - '/usr/bin/env: ‘bash\r’: No such file or directory'

- id: gpu-memory-full
  any:
    - "cuda out of memory"
    - "cuda error: out of memory"
    - "can be stored in kv cache"
    - "hip out of memory"
    - "oom when allocating tensor"
    - "cudamalloc failed"
    - "cublas_status_alloc_failed"
  advice: >-
    The GPU memory is full, so a higher memory limit does not help. Use a smaller or quantized
    model, a smaller batch or context, or a larger GPU.
  pt-BR:
    advice: >-
      A memória da GPU está cheia, então um limite de memória maior não ajuda. Use um modelo menor
      ou quantizado, um lote ou contexto menor, ou uma GPU maior.
  matches:
    - "torch.OutOfMemoryError: CUDA out of memory. Tried to allocate 2.00 GiB."
    - "RuntimeError: CUDA error: out of memory"
    - "ValueError: The model's max seq len (32768) is larger than the maximum number of tokens that can be stored in KV cache (8192)."
    - "torch.OutOfMemoryError: HIP out of memory."
    - "ResourceExhaustedError: OOM when allocating tensor with shape[64,512]"
    - "ggml_backend_cuda_buffer_type_alloc_buffer: cudaMalloc failed: out of memory"
    - "RuntimeError: CUBLAS_STATUS_ALLOC_FAILED when calling cublasCreate(handle)"

- id: dependencies-differ
  any:
    - "cannot import name"
    - "there is an older version defined"
    - "nosuchmethoderror"
    - "noclassdeffounderror"
    - "undefined symbol: "
    - "binary incompatibility"
    - "err_require_esm"
    - "node_module_version"
    - "symbol not found"
  advice: The dependencies in the image are incompatible. Pin their versions, and rebuild the image.
  pt-BR:
    advice: >-
      As dependências da imagem são incompatíveis entre si. Fixe suas versões e gere a imagem
      novamente.
  matches:
    - "ImportError: cannot import name 'url_quote' from 'werkzeug.urls'"
    - Plugin git:5.1.0 depends on credentials:1311, but there is an older version defined on the top level
    - "java.lang.NoSuchMethodError: 'void org.yaml.snakeyaml.parser.ParserImpl.<init>()'"
    - "java.lang.NoClassDefFoundError: javax/servlet/Filter"
    - "ImportError: /app/ext.so: undefined symbol: PyUnicode_AsUnicode"
    - "ValueError: numpy.dtype size changed, may indicate binary incompatibility."
    - "Error [ERR_REQUIRE_ESM]: require() of ES Module /app/node_modules/got/index.js not supported."
    - "Error: The module was compiled against a different Node.js version using NODE_MODULE_VERSION 108."
    - "Error relocating /app/shop: __strdup: symbol not found"

- id: threads-exhausted
  any:
    - "can't start new thread"
    - "create native thread"
    - "create new native thread"
    - "failed to create new os thread"
    - "pthread_create failed"
    - "fork: resource temporarily"
    - "fork: retry"
  advice: >-
    The container has reached its process or thread limit. Look for a leak, or raise the kubelet's
    podPidsLimit.
  pt-BR:
    advice: >-
      O contêiner atingiu um limite de processos ou threads. Procure um vazamento ou aumente
      podPidsLimit do kubelet.
  matches:
    - "RuntimeError: can't start new thread"
    - "java.lang.OutOfMemoryError: unable to create native thread: possibly out of memory or process/resource limits reached"
    - "java.lang.OutOfMemoryError: unable to create new native thread"
    - "runtime: failed to create new OS thread (have 12 already; errno=11)"
    - "runtime/cgo: pthread_create failed: Resource temporarily unavailable"
    - "sh: can't fork: Resource temporarily unavailable"
    - "bash: fork: retry: No child processes"

- id: user-switch-denied
  any:
    - "failed switching to"
    - "setgroups"
    - "setresuid failed"
    - "changing ownership of"
    - "failed (1: operation not permitted)"
  advice: >-
    The entrypoint is trying to switch users or change file ownership. Set runAsUser to the image's
    user. Add the capabilities CHOWN, SETUID and SETGID only if the image cannot run that way.
  pt-BR:
    advice: >-
      O entrypoint troca de usuário ou altera o dono de arquivos. Defina runAsUser com o usuário da
      imagem. Adicione as capabilities CHOWN, SETUID e SETGID somente se a imagem não funcionar
      assim.
  matches:
    - 'error: failed switching to "redis": operation not permitted'
    - "su-exec: setgroups(101): Operation not permitted"
    - "setpriv: setresuid failed: Operation not permitted"
    - "chown: changing ownership of '.': Operation not permitted"
    - 'nginx: [emerg] chown("/var/cache/nginx/client_temp", 101) failed (1: Operation not permitted)'

- id: time-zone-missing
  any: ["unknown time zone", "zoneinfonotfounderror", "timezonenotfoundexception"]
  advice: The image has no time zone data. Add tzdata to it.
  pt-BR:
    advice: A imagem não tem dados de fuso horário. Adicione tzdata a ela.
  matches:
    - "panic: unknown time zone Europe/Lisbon"
    - "zoneinfo._common.ZoneInfoNotFoundError: 'No time zone found with key Europe/Lisbon'"
    - "System.TimeZoneNotFoundException: The time zone ID 'Europe/Lisbon' was not found on the local computer."

- id: cgroup-v2-unsupported
  any: ["cgroupinfo.getmountpoint", "mountpoint for cpu not found"]
  advice: >-
    The program does not support cgroup v2, which the node uses. Upgrade the program or its runtime.
  pt-BR:
    advice: >-
      O programa não é compatível com cgroup v2, que o nó usa. Atualize o programa ou seu runtime.
  matches:
    - 'java.lang.NullPointerException: Cannot invoke "jdk.internal.platform.CgroupInfo.getMountPoint()" because "anyController" is null'
    - "Failed to start cAdvisor: mountpoint for cpu not found"

- id: worker-timeout
  any: ["worker timeout (pid"]
  advice: >-
    Gunicorn kills workers that do not respond in time. Raise --timeout, or find out what the worker
    is waiting for.
  pt-BR:
    advice: >-
      O Gunicorn encerra um worker que não responde a tempo. Aumente --timeout ou descubra o que ele
      aguarda.
  matches:
    - "[2026-01-01 11:58:40 +0000] [1] [CRITICAL] WORKER TIMEOUT (pid:8)"

- id: arguments-too-long
  any: ["argument list too long"]
  advice: >-
    The arguments and environment variables are too large. If the namespace has many Services, set
    enableServiceLinks: false.
  pt-BR:
    advice: >-
      Os argumentos e as variáveis são grandes demais. Se houver muitos Services, defina
      enableServiceLinks: false.
  matches:
    - "exec /usr/bin/python: argument list too long"

- id: bus-error
  any: ["^bus error", ": bus error", "bus error (core dumped)", "bus error  "]
  advice: >-
    The program is accessing memory that is not available to it. Request huge pages or turn them
    off, or enlarge /dev/shm.
  pt-BR:
    advice: >-
      O programa acessa memória que não pode usar. Solicite huge pages ou desative-as, ou aumente
      /dev/shm.
  matches:
    - Bus error
    - "Fatal Python error: Bus error"
    - "LOG:  server process (PID 41) was terminated by signal 7: Bus error"
    - child process ended with Bus error (core dumped)
    - "/entrypoint.sh: line 5:     7 Bus error               python main.py"
  misses:
    - "Azure Service Bus error: the messaging entity could not be found"
    - "ERROR message bus error: no handler"
