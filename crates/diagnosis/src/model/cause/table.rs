//! The declaration of each cause. [`CauseInfo`] explains the properties.

use super::{
    Basis, CauseInfo, Depth, Lack, Sight,
    dependencies::{
        CERTIFICATES, CONTAINERS, DEMAND, NO_FIELD, NODE_CHOICE, PROGRAM, REGISTRY, Rollout, SCHEDULING, SETTINGS,
        VOLUMES, on, possibly,
    },
};
use crate::model::{change::DATA, signal::Signal};

const REQUESTS: &[Signal] = &[Signal::SuccessRatio, Signal::LogErrors];
const RESTARTS: &[Signal] = &[Signal::Restarts, Signal::SuccessRatio];
const LATENCY: &[Signal] = &[
    Signal::LatencyP90,
    Signal::LatencyP95,
    Signal::LatencyMean,
    Signal::SuccessRatio,
];
const TRAFFIC: &[Signal] = &[Signal::Requests, Signal::LatencyP90, Signal::SuccessRatio];
const CPU: &[Signal] = &[Signal::CpuCores, Signal::CpuThrottled, Signal::LatencyP90];
const MEMORY: &[Signal] = &[Signal::MemoryBytes, Signal::Restarts, Signal::SuccessRatio];
const VOLUME: &[Signal] = &[Signal::VolumeUsedRatio, Signal::SuccessRatio, Signal::LogErrors];
const NODE_LOAD: &[Signal] = &[Signal::CpuRatio, Signal::MemoryRatio];
const NODE_MEMORY: &[Signal] = &[Signal::MemoryRatio];
const NODE_NETWORK: &[Signal] = &[Signal::TcpRetransmits, Signal::LatencyP90];

/// Defines [`Cause`]. A declaration that lacks a property does not compile.
macro_rules! causes {
    ($(
        #[doc = $explanation:literal]
        $name:ident: $title:literal, pt: $portuguese:literal, seen: [$($seen:ident),+],
            signal: $signal:literal, settle: $settle:literal, depth: $depth:ident, basis: $basis:ident,
            lacks: $lacks:ident, graph: $graph:expr, changes: $changes:expr;
    )*) => {
        /// Cause of a problem.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Deserialize, serde::Serialize)]
        pub enum Cause {
            $(#[doc = $explanation] $name,)*
        }

        impl Cause {
            /// All causes.
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            /// Returns the declaration of the cause.
            pub fn info(self) -> &'static CauseInfo {
                match self {
                    $(Self::$name => &const { CauseInfo {
                        name: stringify!($name),
                        title: $title,
                        portuguese_title: $portuguese,
                        explanation: $explanation.trim_ascii(),
                        seen: &[$(Sight::$seen),+],
                        signal: $signal,
                        settle: $settle,
                        depth: Depth::$depth,
                        basis: Basis::$basis,
                        lacks: Lack::$lacks,
                        graph: $graph,
                        changes: $changes,
                    }},)*
                }
            }
        }
    };
}

causes! {
    // Admission
    /// The new pods need more CPU than the namespace's ResourceQuota has left.
    CPUQuotaExceeded: "CPU quota exceeded", pt: "cota de CPU excedida", seen: [NoPods],
        signal: "deploy_failing", settle: 0, depth: Root, basis: State, lacks: Room, graph: REQUESTS,
        changes: on(&["limits.cpu", "requests.cpu", "hard"]).or(DEMAND).or_any(&["ResourceQuota"]);
    /// The new pods need more memory than the namespace's ResourceQuota has left.
    MemoryQuotaExceeded: "memory quota exceeded", pt: "cota de memória excedida", seen: [NoPods],
        signal: "deploy_failing", settle: 0, depth: Root, basis: State, lacks: Room, graph: REQUESTS,
        changes: on(&["limits.memory", "requests.memory", "hard"]).or(DEMAND).or_any(&["ResourceQuota"]);
    /// The namespace has reached the pod limit of its ResourceQuota.
    PodQuotaExceeded: "pod quota exceeded", pt: "cota de pods excedida", seen: [NoPods],
        signal: "deploy_failing", settle: 0, depth: Root, basis: State, lacks: Room, graph: REQUESTS,
        changes: on(&["hard", "replicas"]).or_any(&["ResourceQuota"]);
    /// The namespace has reached the Service limit of its ResourceQuota.
    ServiceQuotaExceeded: "service quota exceeded", pt: "cota de Services excedida", seen: [NoTraffic],
        signal: "deploy_failing", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["hard", "replicas"]).or_any(&["ResourceQuota"]);
    /// A new PVC would exceed the storage or PVC count that a ResourceQuota allows.
    StorageQuotaExceeded: "storage quota exceeded", pt: "cota de armazenamento excedida", seen: [NoPods, PendingClaim],
        signal: "pvc_pending", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["hard", "replicas"]).or_any(&["ResourceQuota"]);
    /// The pod template names a service account that does not exist.
    ServiceAccountMissing: "service account missing", pt: "conta de serviço ausente", seen: [NoPods],
        signal: "deploy_failing", settle: 15, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["serviceAccountName", "serviceAccount"]);
    /// Pod Security admission or a security context constraint rejects the pods.
    PodSecurityViolation: "pod security violation", pt: "violação da segurança de pods", seen: [NoPods],
        signal: "deploy_failing", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["securityContext", "hostNetwork", "hostPID", "hostIPC", "hostPath", "hostPort"])
            .or(&[CONTAINERS]);
    /// The requests or limits of a container violate a LimitRange.
    LimitRangeViolation: "limit range violation", pt: "violação de LimitRange", seen: [NoPods],
        signal: "deploy_failing", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["resources"]).or(&[CONTAINERS]);
    /// The API server cannot call an admission webhook, so it rejects the pods.
    AdmissionWebhookUnavailable: "admission webhook unavailable", pt: "webhook de admissão indisponível",
        seen: [NoPods],
        signal: "deploy_failing", settle: 15, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_callee();
    /// A webhook, a policy or API server validation rejects the pods.
    AdmissionDenied: "pods refused by admission control", pt: "pods recusados pelo controle de admissão",
        seen: [NoPods],
        signal: "deploy_failing", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: possibly(&["template"]);

    // Scheduling
    /// No eligible node has enough allocatable CPU left for the pod's request.
    InsufficientCPU: "not enough CPU on any node", pt: "nenhum nó tem CPU suficiente", seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Room, graph: REQUESTS,
        changes: on(&["requests.cpu"]).or(DEMAND).or_any(&["Node"]);
    /// No eligible node has enough allocatable memory left for the pod's request.
    InsufficientMemory: "not enough memory on any node", pt: "nenhum nó tem memória suficiente", seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Room, graph: REQUESTS,
        changes: on(&["requests.memory"]).or(DEMAND).or_any(&["Node"]);
    /// No eligible node has enough of another resource, such as GPUs.
    InsufficientResource: "not enough of a resource on any node", pt: "recurso insuficiente em todos os nós",
        seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Room, graph: REQUESTS,
        changes: possibly(DEMAND).or_any(&["Node"]);
    /// All eligible nodes run their maximum number of pods.
    TooManyPods: "nodes have no room for more pods", pt: "nós sem espaço para mais pods", seen: [Pending],
        signal: "pod_capacity_high", settle: 60, depth: Root, basis: State, lacks: Room, graph: REQUESTS,
        changes: possibly(DEMAND).or_any(&["Node"]);
    /// No node has the labels of the pod's `nodeSelector`.
    NodeSelectorMismatch: "no node matches the node selector", pt: "nenhum nó atende ao seletor de nós",
        seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["nodeSelector", "nodeName"]).or(NODE_CHOICE).or_any(&["Node"]);
    /// No node satisfies the required node affinity.
    NodeAffinityMismatch: "no node matches the node affinity", pt: "nenhum nó atende à afinidade de nó",
        seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["nodeAffinity"]).or(NODE_CHOICE).or_any(&["Node"]);
    /// No eligible node shares a topology domain with the pods that the pod affinity requires.
    PodAffinityMismatch: "no node satisfies the pod affinity", pt: "nenhum nó atende à afinidade de pod",
        seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["podAffinity"]).or(&["labels"]);
    /// A required pod anti-affinity rules out every eligible node.
    PodAntiAffinityConflict: "pod anti-affinity excludes all nodes", pt: "antiafinidade de pod exclui todos os nós",
        seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Room, graph: REQUESTS,
        changes: on(&["podAntiAffinity"]).or(&["labels", "replicas"]);
    /// On each eligible node, the pod would violate a topology spread constraint.
    TopologySpreadConflict: "topology spread excludes all nodes", pt: "distribuição por topologia exclui todos os nós",
        seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["topologySpreadConstraints"]).or(NODE_CHOICE).or_any(&["Node"]);
    /// All eligible nodes have a taint that the pod does not tolerate.
    TaintNotTolerated: "taint not tolerated", pt: "taint não tolerado", seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["tolerations", "taints"]).or(&["nodeSelector", "affinity"]).or_any(&["Node"]);
    /// The nodes that would fit are marked as unschedulable.
    NodeCordoned: "nodes are cordoned", pt: "nós isolados", seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["unschedulable"]).or_any(&["Node"]);
    /// Another pod uses the same `hostPort` on each eligible node.
    HostPortConflict: "host port in use on all nodes", pt: "porta de host em uso em todos os nós", seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Room, graph: REQUESTS,
        changes: on(&["hostPort", "hostNetwork"]).or(&["replicas"]);
    /// No scheduler has picked up the pod. The scheduler is down, or `schedulerName` is wrong.
    SchedulerUnavailable: "scheduler unavailable", pt: "agendador indisponível", seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["schedulerName"]);
    /// No node offers the device that the pod requests or claims.
    DeviceUnavailable: "requested device is not available", pt: "dispositivo solicitado indisponível", seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["resourceClaims"]).or(DEMAND);
    /// The node autoscaler has reached a limit, or cannot launch a node that fits.
    NodeProvisioningFailed: "autoscaler cannot add a node", pt: "autoscaler não consegue adicionar um nó",
        seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: possibly(SCHEDULING).or_any(&["Node"]);
    /// The node autoscaler has requested a node, which has not joined in time.
    NodeProvisioningSlow: "requested node has not joined", pt: "nó solicitado não entrou no cluster", seen: [Pending],
        signal: "pod_not_ready", settle: 900, depth: Root, basis: Wait, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The controller that owns a scheduling gate has not removed it from the pod.
    SchedulingGated: "scheduling gate holds the pod", pt: "scheduling gate retém o pod", seen: [Pending],
        signal: "pod_not_ready", settle: 1800, depth: Root, basis: Wait, lacks: Nothing, graph: REQUESTS,
        changes: on(&["schedulingGates"]);
    /// The pod is unschedulable for another reason, which the finding quotes.
    Unschedulable: "pod cannot be scheduled", pt: "não é possível agendar o pod", seen: [Pending],
        signal: "pod_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: possibly(SCHEDULING).or_any(&["Node"]).or_rollout(Rollout::Anything);

    // Storage
    /// The PVC's StorageClass does not exist, or there is no default class.
    StorageClassMissing: "storage class missing", pt: "classe de armazenamento ausente", seen: [PendingClaim],
        signal: "pvc_pending", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["persistentVolumeClaim", "ephemeral"]).or(&["nodeSelector", "nodeAffinity"]);
    /// The free PersistentVolumes are smaller than the PVC requests.
    VolumeTooSmall: "no volume is large enough", pt: "nenhum volume tem tamanho suficiente", seen: [PendingClaim],
        signal: "pvc_pending", settle: 120, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_rollout(Rollout::Volumes);
    /// No free PersistentVolume supports the PVC's access modes.
    VolumeAccessModeMismatch: "no volume has the access mode", pt: "nenhum volume tem o modo de acesso",
        seen: [PendingClaim],
        signal: "pvc_pending", settle: 120, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_rollout(Rollout::Volumes);
    /// No free PersistentVolume has the labels that the PVC selects.
    VolumeSelectorMismatch: "no volume matches the selector", pt: "nenhum volume atende ao seletor",
        seen: [PendingClaim],
        signal: "pvc_pending", settle: 120, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_rollout(Rollout::Volumes);
    /// The matching PersistentVolume is bound to another PVC.
    VolumeAlreadyBound: "volume already in use", pt: "volume já em uso", seen: [PendingClaim],
        signal: "pvc_pending", settle: 120, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["persistentVolumeClaim", "ephemeral"]).or(&["nodeSelector", "nodeAffinity"]);
    /// The volume is tied to a node or zone in which the pod cannot run.
    VolumeNodeAffinityConflict: "volume is on another node", pt: "volume está em outro nó", seen: [Pending],
        signal: "pvc_pending", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["persistentVolumeClaim", "ephemeral"]).or(&["nodeSelector", "nodeAffinity"]);
    /// The provisioner reports an error, or does not pick up the PVC.
    ProvisioningFailed: "volume provisioning failed", pt: "provisionamento do volume falhou", seen: [PendingClaim],
        signal: "pvc_pending", settle: 120, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["persistentVolumeClaim", "ephemeral"]).or(&["nodeSelector", "nodeAffinity"]);
    /// The PVC is missing, or is unbound for another reason.
    VolumePending: "claim has no volume", pt: "PVC sem volume", seen: [Pending, PendingClaim],
        signal: "pvc_pending", settle: 120, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["persistentVolumeClaim", "ephemeral"]).or(&["nodeSelector", "nodeAffinity"]);
    /// Restoring the volume from a snapshot, or cloning it, is taking unusually long.
    VolumeCopySlow: "volume is still being filled", pt: "volume ainda está sendo preenchido", seen: [PendingClaim],
        signal: "pvc_pending", settle: 3600, depth: Root, basis: Wait, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The PVC requests more storage, but its volume has not been expanded.
    VolumeResizeFailed: "volume cannot be enlarged", pt: "não é possível aumentar o volume", seen: [PendingClaim],
        signal: "pvc_pending", settle: 300, depth: Root, basis: State, lacks: Nothing, graph: VOLUME,
        changes: NO_FIELD;
    /// The node cannot attach or mount a volume of the pod.
    VolumeMountFailed: "volume cannot be mounted", pt: "não é possível montar o volume", seen: [Creating],
        signal: "pod_not_ready", settle: 30, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(VOLUMES).or(&[DATA]).or_rollout(Rollout::Container);
    /// The container's user has no permission to read or write a mounted volume.
    VolumePermissionDenied: "no permission to use the volume", pt: "sem permissão para usar o volume", seen: [Crashing],
        signal: "pod_not_ready", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["securityContext", "volumeMounts"]).or(&["image", "volumes"]).or_rollout(Rollout::Container);

    // Images
    /// The registry has no such repository or tag.
    ImageNotFound: "image not found", pt: "imagem não encontrada", seen: [ImagePull],
        signal: "image_pull_error", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["image", "imagePullPolicy"]).or(&[CONTAINERS]);
    /// The registry denies the pull, because the credentials are missing or wrong.
    ImagePullUnauthorized: "no permission to pull the image", pt: "sem permissão para baixar a imagem",
        seen: [ImagePull],
        signal: "image_pull_error", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["image", "imagePullSecrets", "serviceAccountName", DATA]).or(&[CONTAINERS])
            .or_rollout(Rollout::Image);
    /// The node cannot resolve, reach or trust the registry.
    RegistryUnreachable: "image registry unreachable", pt: "registro de imagens inacessível", seen: [ImagePull],
        signal: "image_pull_error", settle: 30, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&[REGISTRY]).or_rollout(Rollout::Image);
    /// The name of the image is not a valid reference.
    InvalidImageName: "invalid image name", pt: "nome de imagem inválido", seen: [ImagePull],
        signal: "image_pull_error", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["image", "imagePullPolicy"]).or(&[CONTAINERS]);
    /// The image has no build for the node's architecture or operating system.
    ImagePlatformMismatch: "image is built for another platform", pt: "imagem gerada para outra plataforma",
        seen: [ImagePull, Crashing],
        signal: "image_pull_error", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["image", "imagePullPolicy"]).or(&[CONTAINERS]);
    /// The registry is rate-limiting pulls.
    ImagePullRateLimited: "image pulls are rate-limited", pt: "limite de downloads de imagens atingido",
        seen: [ImagePull],
        signal: "image_pull_error", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&[REGISTRY]).or_rollout(Rollout::Image);
    /// The container runtime's policy does not accept the signature of the image.
    ImageSignatureRejected: "image signature rejected", pt: "assinatura da imagem rejeitada", seen: [ImagePull],
        signal: "image_pull_error", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["image", "imagePullPolicy"]).or(&[CONTAINERS]);
    /// The pull fails for another reason, which the finding quotes.
    ImagePullFailed: "image cannot be pulled", pt: "não é possível baixar a imagem", seen: [ImagePull],
        signal: "image_pull_error", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["image", "imagePullPolicy"]).or(&[CONTAINERS]);

    // Configuration
    /// The pod needs a ConfigMap that does not exist.
    ConfigMapMissing: "ConfigMap missing", pt: "ConfigMap ausente", seen: [Creating, ConfigError],
        signal: "pod_not_ready", settle: 15, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["configMap", "configMapRef", "configMapKeyRef"]).or(&[CONTAINERS]);
    /// The pod needs a Secret that does not exist.
    SecretMissing: "Secret missing", pt: "Secret ausente", seen: [Creating, ConfigError],
        signal: "pod_not_ready", settle: 15, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["secret", "secretRef", "secretKeyRef"]).or(&[CONTAINERS]);
    /// A ConfigMap or Secret lacks a key that the pod needs.
    ConfigKeyMissing: "configuration key missing", pt: "chave de configuração ausente", seen: [Creating, ConfigError],
        signal: "pod_not_ready", settle: 15, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["configMapKeyRef", "secretKeyRef", "items", DATA]).or(&["configMap", "secret", CONTAINERS]);
    /// The image lacks the container's command, or the file cannot be executed.
    CommandNotFound: "command not found in the image", pt: "comando não encontrado na imagem",
        seen: [Crashing, ConfigError],
        signal: "crashloop_backoff", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: on(&["command", "args", "image"]).or(&["env", "workingDir", "volumeMounts", CONTAINERS, DATA])
            .or_rollout(Rollout::Container);
    /// The image or the program cannot run with the security context.
    InvalidSecurityContext: "invalid security context", pt: "contexto de segurança inválido",
        seen: [Crashing, ConfigError],
        signal: "pod_not_ready", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["securityContext", "workingDir"]).or(&["image", CONTAINERS]).or_rollout(Rollout::Container);
    /// The container runtime cannot create or start the container.
    ContainerStartFailed: "container cannot be started", pt: "não é possível iniciar o contêiner", seen: [ConfigError],
        signal: "crashloop_backoff", settle: 30, depth: Root, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: NO_FIELD.or_application();

    // Runtime
    /// The container has hit its memory limit, or the program has run out of heap.
    OutOfMemory: "out of memory", pt: "falta de memória", seen: [Crashing, Killed],
        signal: "oom_kill", settle: 0, depth: Root, basis: State, lacks: Limit, graph: MEMORY,
        changes: on(&["limits.memory"]).or(PROGRAM);
    /// The application keeps crashing. The finding quotes the log line with the error.
    ApplicationCrash: "application crashes", pt: "aplicação encerra com falha", seen: [Crashing],
        signal: "crashloop_backoff", settle: 0, depth: Symptom, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: NO_FIELD.or_application().or_callee();
    /// An init container fails, or never completes.
    InitContainerFailed: "init container fails", pt: "contêiner de inicialização falha", seen: [Crashing],
        signal: "crashloop_backoff", settle: 0, depth: Symptom, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: NO_FIELD.or_application().or_callee();
    /// The program cannot listen, because another process is using its port.
    PortConflict: "port already in use", pt: "porta já em uso", seen: [Crashing],
        signal: "crashloop_backoff", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: on(&["ports", "hostNetwork"]).or(PROGRAM).or_rollout(Rollout::Container);
    /// The workload behind a Service was scaled to zero replicas.
    ScaledToZero: "scaled to zero", pt: "escalado para zero", seen: [NoPods, NoTraffic],
        signal: "deploy_failing", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["replicas"]);
    /// Pods are being evicted, because of node pressure or because they exceed a limit.
    Evicted: "pods evicted", pt: "pods despejados", seen: [Killed],
        signal: "pod_restart", settle: 0, depth: Root, basis: State, lacks: Limit, graph: MEMORY,
        changes: on(&["limits.ephemeral-storage", "sizeLimit"]).or(PROGRAM);
    /// The kubelet rejects pods that were assigned to its node.
    PodRejected: "node refuses the pods", pt: "nó recusa os pods", seen: [Killed],
        signal: "pod_not_ready", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["sysctls", "appArmorProfile", "nodeName"])
            .or(&["securityContext", "resources", "nodeSelector", "hostPort"]).or_rollout(Rollout::Anything);
    /// The log says that a database is rejecting the login.
    DatabaseAuthenticationFailed: "database login fails", pt: "login no banco de dados falha", seen: [Crashing, Errors],
        signal: "crashloop_backoff", settle: 0, depth: Root, basis: RepeatedError, lacks: Nothing, graph: RESTARTS,
        changes: possibly(SETTINGS).or_callee();
    /// The log says that the application cannot connect to its database.
    DatabaseUnreachable: "database unreachable", pt: "banco de dados inacessível", seen: [Crashing, Errors],
        signal: "crashloop_backoff", settle: 0, depth: Symptom, basis: RepeatedError, lacks: Nothing, graph: RESTARTS,
        changes: possibly(SETTINGS).or_any(&["NetworkPolicy"]).or_callee();
    /// Several workloads began failing together, with errors that name this Service or host.
    DependencyUnavailable: "unavailable to its clients", pt: "indisponível para seus clientes", seen: [Crashing, Errors],
        signal: "network_unavailable", settle: 0, depth: Effect, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// Several workloads are failing after the same chart, base image, sidecar or agent update.
    SharedChange: "one change breaks several workloads", pt: "uma mudança quebra várias cargas de trabalho",
        seen: [Crashing, Rollout], signal: "deploy_failing", settle: 0, depth: Root, basis: State, lacks: Nothing,
        graph: REQUESTS, changes: possibly(PROGRAM).or_application().or_rollout(Rollout::Anything);
    /// Unchanged workloads are failing with the same error, which points to no object or host.
    SharedError: "several workloads fail with the same error", pt: "várias cargas de trabalho falham com o mesmo erro",
        seen: [Crashing, Errors], signal: "error_rate", settle: 0, depth: Effect, basis: State, lacks: Nothing,
        graph: REQUESTS, changes: NO_FIELD;
    /// The log says that a database is rejecting writes.
    DatabaseReadOnly: "database is read-only", pt: "banco de dados somente leitura", seen: [Crashing, Errors],
        signal: "error_rate", settle: 0, depth: Root, basis: RepeatedError, lacks: Nothing, graph: REQUESTS,
        changes: possibly(SETTINGS).or_callee();
    /// The log says that a database or the client's pool has no free connection.
    DatabaseConnectionsExhausted: "no free database connections", pt: "banco de dados sem conexões livres",
        seen: [Crashing, Errors],
        signal: "error_rate", settle: 0, depth: Root, basis: RepeatedError, lacks: Nothing, graph: REQUESTS,
        changes: possibly(SETTINGS).or_callee();
    /// The log says that the Kubernetes API denies a request from the pod.
    APIAccessDenied: "service account lacks a permission", pt: "conta de serviço sem permissão",
        seen: [Crashing, Errors],
        signal: "crashloop_backoff", settle: 0, depth: Symptom, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: on(&["serviceAccountName", "automountServiceAccountToken"]).or(PROGRAM);
    /// A volume, or the disk of the node, has no space left.
    DiskFull: "disk full", pt: "disco cheio", seen: [Crashing, Errors],
        signal: "disk_pressure", settle: 0, depth: Root, basis: RepeatedError, lacks: Nothing, graph: VOLUME,
        changes: on(&["sizeLimit"]).or_rollout(Rollout::Container);
    /// The containers are throttled at their CPU limit.
    CPUOverload: "not enough CPU time", pt: "tempo de CPU insuficiente", seen: [Slow],
        signal: "cpu_high", settle: 0, depth: Symptom, basis: Signals, lacks: Limit, graph: CPU,
        changes: on(&["limits.cpu"]).or(PROGRAM);
    /// The pods became slow or failed their probes after their traffic at least doubled.
    TrafficOverload: "overloaded by requests", pt: "sobrecarregado por requisições", seen: [Slow, NotReady],
        signal: "latency", settle: 0, depth: Root, basis: Signals, lacks: Limit, graph: TRAFFIC,
        changes: NO_FIELD.or_callee();
    /// The pods are ready, but failed requests or errors in the log have risen.
    RequestsFail: "requests fail", pt: "requisições falham", seen: [Errors],
        signal: "error_rate", settle: 0, depth: Effect, basis: Signals, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_application().or_any(&["NetworkPolicy"]).or_callee();
    /// The pods are ready, but their latency has risen.
    SlowResponses: "responses are slow", pt: "respostas lentas", seen: [Slow],
        signal: "latency", settle: 0, depth: Effect, basis: Signals, lacks: Limit, graph: LATENCY,
        changes: on(&["limits.cpu"]).or_application().or_callee();

    // Probes
    /// The liveness probe uses a port on which the container does not listen.
    LivenessProbePort: "liveness probe checks the wrong port", pt: "sonda de liveness verifica a porta errada",
        seen: [Crashing],
        signal: "pod_restart", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: on(&["livenessProbe", "startupProbe"]).or_application();
    /// The liveness probe uses a different protocol than the container.
    LivenessProbeProtocol: "liveness probe uses the wrong protocol", pt: "sonda de liveness usa o protocolo errado",
        seen: [Crashing],
        signal: "pod_restart", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: on(&["livenessProbe", "startupProbe"]).or_application();
    /// The liveness probe gets the container killed before it can respond.
    LivenessProbeTiming: "liveness probe is too strict", pt: "sonda de liveness rígida demais", seen: [Crashing],
        signal: "pod_restart", settle: 0, depth: Symptom, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: on(&["livenessProbe", "startupProbe"]).or_application();
    /// The readiness probe uses a port on which the container does not listen.
    ReadinessProbePort: "readiness probe checks the wrong port", pt: "sonda de readiness verifica a porta errada",
        seen: [NotReady],
        signal: "pod_not_ready", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["readinessProbe"]).or_application();
    /// The readiness probe uses a different protocol than the container.
    ReadinessProbeProtocol: "readiness probe uses the wrong protocol", pt: "sonda de readiness usa o protocolo errado",
        seen: [NotReady],
        signal: "pod_not_ready", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["readinessProbe"]).or_application();
    /// The readiness probe times out before the container responds.
    ReadinessProbeTiming: "readiness probe is too strict", pt: "sonda de readiness rígida demais", seen: [NotReady],
        signal: "pod_not_ready", settle: 0, depth: Symptom, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["readinessProbe"]).or_application();
    /// The container does not pass its startup probe in time.
    StartupProbeFailed: "startup probe fails", pt: "sonda de startup falha", seen: [Crashing, NotReady],
        signal: "pod_restart", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: RESTARTS,
        changes: on(&["startupProbe"]).or_application();
    /// A probe fails for another reason, which the finding quotes.
    ProbeFailed: "health check fails", pt: "verificação de saúde falha", seen: [Crashing, NotReady],
        signal: "pod_not_ready", settle: 0, depth: Symptom, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["readinessProbe", "livenessProbe"]).or_application().or_any(&["NetworkPolicy"]).or_callee();

    // Services
    /// No pod has the labels that the Service selects.
    ServiceSelectorMismatch: "service selects no pods", pt: "Service não seleciona nenhum pod", seen: [NoTraffic],
        signal: "error_rate", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["selector", "template.metadata.labels"]);
    /// No container listens on the Service's `targetPort`.
    ServicePortMismatch: "service port does not match the container", pt: "porta do Service não corresponde ao contêiner",
        seen: [NoTraffic],
        signal: "error_rate", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["ports"]);
    /// The Service and the container use different protocols (TCP, UDP or SCTP).
    ServiceProtocolMismatch: "service protocol does not match the container", pt: "protocolo do Service não corresponde ao contêiner",
        seen: [NoTraffic],
        signal: "error_rate", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["ports"]);
    /// A client is configured with a name or port that no Service has.
    ServiceAddressWrong: "wrong service address configured", pt: "endereço de serviço incorreto na configuração",
        seen: [NoTraffic, Errors],
        signal: "error_rate", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: possibly(SETTINGS).or_callee();
    /// A route sends requests to the wrong Service.
    GatewayMisrouted: "gateway sends requests to the wrong service", pt: "gateway envia requisições ao serviço errado",
        seen: [NoTraffic, Errors],
        signal: "error_rate", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: possibly(SETTINGS);
    /// The pods cannot resolve a name, or the cluster DNS is not responding.
    DNSResolutionFailed: "DNS resolution fails", pt: "resolução de DNS falha", seen: [Crashing, Errors],
        signal: "network_unavailable", settle: 0, depth: Symptom, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["dnsPolicy", "dnsConfig", "hostAliases", "hostNetwork"]).or(SETTINGS).or_any(&["NetworkPolicy"])
            .or_callee().or_rollout(Rollout::Container);
    /// No controller has given the load balancer an address.
    LoadBalancerPending: "load balancer has no address", pt: "balanceador de carga sem endereço", seen: [NoTraffic],
        signal: "ingress_error", settle: 120, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["type", "loadBalancerClass", "loadBalancerIP"]);
    /// The cloud's controller cannot apply a change to the load balancer.
    LoadBalancerSyncFailed: "load balancer cannot be updated", pt: "não é possível atualizar o balanceador de carga",
        seen: [NoTraffic],
        signal: "ingress_error", settle: 300, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The Ingress names a Service or port that does not exist.
    IngressBackendMissing: "ingress backend missing", pt: "backend do Ingress ausente", seen: [NoTraffic],
        signal: "ingress_error", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["backend", "defaultBackend"]).or_callee();
    /// The Ingress names an IngressClass that does not exist.
    IngressClassMissing: "ingress class missing", pt: "classe de Ingress ausente", seen: [NoTraffic],
        signal: "ingress_error", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["ingressClassName"]);

    // Nodes
    /// The kubelet has stopped reporting, or reports that it is not ready.
    KubeletUnavailable: "node does not respond", pt: "nó não responde", seen: [Node],
        signal: "node_not_ready", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: NODE_LOAD,
        changes: NO_FIELD;
    /// Several nodes of one zone or node pool have gone down together.
    NodeGroupUnavailable: "nodes are not ready", pt: "nós não estão prontos", seen: [Node],
        signal: "node_not_ready", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The kubelet reports that the container runtime is down.
    ContainerRuntimeUnavailable: "container runtime unavailable", pt: "runtime de contêineres indisponível",
        seen: [Node],
        signal: "node_not_ready", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: NODE_LOAD,
        changes: NO_FIELD;
    /// kube-proxy is not running on a node, so its pods may be unable to reach Services.
    KubeProxyUnavailable: "kube-proxy unavailable", pt: "kube-proxy indisponível", seen: [Node, NoTraffic],
        signal: "network_unavailable", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The network plugin is not ready, or cannot connect new pods.
    NodeNetworkUnavailable: "node network unavailable", pt: "rede do nó indisponível", seen: [Node, Creating],
        signal: "network_unavailable", settle: 30, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_rollout(Rollout::Anything);
    /// The node is dropping packets, and requests to its pods are slow or failing.
    NodeNetworkDegraded: "node network is unreliable", pt: "rede do nó instável", seen: [Node, Slow],
        signal: "network_unavailable", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: NODE_NETWORK,
        changes: NO_FIELD;
    /// The node has the condition `MemoryPressure`.
    NodeMemoryPressure: "node is low on memory", pt: "nó com pouca memória", seen: [Node, Killed],
        signal: "memory_high", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: NODE_MEMORY,
        changes: NO_FIELD;
    /// The node has the condition `DiskPressure`.
    NodeDiskPressure: "node is low on disk space", pt: "nó com pouco espaço em disco", seen: [Node, Killed],
        signal: "disk_pressure", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The node has the condition `PIDPressure`.
    NodePIDPressure: "node is low on process IDs", pt: "nó com poucos IDs de processo", seen: [Node],
        signal: "pid_pressure", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// Another condition of the node reports a fault, such as a kernel deadlock.
    NodeDegraded: "node reports a fault", pt: "nó informa uma falha", seen: [Node],
        signal: "node_not_ready", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: NODE_LOAD,
        changes: NO_FIELD;

    // Rollouts, jobs, scaling
    /// The new pods are not replacing the old ones.
    RolloutStuck: "rollout is stuck", pt: "rollout travado", seen: [Rollout],
        signal: "deploy_failing", settle: 0, depth: Effect, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_application().or_rollout(Rollout::Anything);
    /// The workload's controller has not acted on the latest spec.
    ChangeNotObserved: "controller has not read the change", pt: "controlador não leu a alteração", seen: [Rollout],
        signal: "deploy_failing", settle: 300, depth: Effect, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// A finalizer, a node or remaining content is blocking a deletion.
    DeletionStuck: "deletion is stuck", pt: "exclusão travada", seen: [Terminating],
        signal: "deploy_failing", settle: 0, depth: Effect, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The Job has reached its backoff limit or its deadline.
    JobFailed: "job failed", pt: "Job falhou", seen: [Job],
        signal: "job_failed", settle: 0, depth: Effect, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_application();
    /// The main container has exited, but a sidecar keeps the pod running.
    JobBlockedBySidecar: "sidecar keeps the job running", pt: "sidecar impede o fim do Job", seen: [Job],
        signal: "job_failed", settle: 300, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// A pod without a controller has failed.
    PodFailed: "pod failed", pt: "pod falhou", seen: [Job],
        signal: "job_failed", settle: 0, depth: Effect, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The CronJob has not started a Job at its scheduled time.
    CronJobMissed: "cron job missed its schedule", pt: "CronJob perdeu o horário", seen: [Job],
        signal: "cronjob_missed", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["schedule", "timeZone", "suspend"]);
    /// The HorizontalPodAutoscaler cannot get or compute its metrics.
    AutoscalerMetricsUnavailable: "autoscaler has no metrics", pt: "autoscaler sem métricas", seen: [Autoscaler],
        signal: "hpa_maxed", settle: 300, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["requests", "metrics", "scaleTargetRef"]);
    /// The load needs more replicas than `maxReplicas` allows.
    AutoscalerAtMaximum: "autoscaler at its maximum", pt: "autoscaler no máximo", seen: [Autoscaler, Slow],
        signal: "hpa_maxed", settle: 300, depth: Root, basis: State, lacks: Nothing, graph: CPU,
        changes: on(&["maxReplicas"]);
    /// The HorizontalPodAutoscaler cannot find or scale its target.
    AutoscalerInactive: "autoscaler cannot scale", pt: "autoscaler não consegue escalar", seen: [Autoscaler],
        signal: "hpa_maxed", settle: 300, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["scaleTargetRef"]);
    /// A PodDisruptionBudget allows no eviction, so a drain cannot finish.
    DisruptionBudgetBlocksEviction: "disruption budget blocks eviction", pt: "orçamento de interrupção impede o despejo",
        seen: [Terminating],
        signal: "config_drift", settle: 300, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: on(&["minAvailable", "maxUnavailable", "replicas"]);
    /// Connections are slow, although the pods are ready.
    NetworkLatency: "connections are slow", pt: "conexões lentas", seen: [Slow],
        signal: "latency", settle: 0, depth: Root, basis: State, lacks: Nothing, graph: LATENCY,
        changes: NO_FIELD;

    // Custom resources, APIServices and Helm
    /// The status of a custom resource reports a failure.
    ResourceFailed: "controller reports a failure", pt: "controlador informa uma falha", seen: [Resource],
        signal: "deploy_failing", settle: 120, depth: Symptom, basis: Verdict, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The status of a custom resource says that it is not ready.
    ResourceNotReady: "not ready", pt: "não pronto", seen: [Resource],
        signal: "deploy_failing", settle: 300, depth: Effect, basis: Verdict, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The controller has not finished reconciling a custom resource.
    ResourceStuck: "reconciliation does not finish", pt: "reconciliação não termina", seen: [Resource],
        signal: "deploy_failing", settle: 1200, depth: Effect, basis: Verdict, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The latest backup, workflow or other run of a series has failed.
    RunFailed: "latest run failed", pt: "última execução falhou", seen: [Job, Resource],
        signal: "job_failed", settle: 60, depth: Symptom, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// Argo CD or Flux cannot fetch, render or apply the manifests.
    GitOpsSyncFailed: "sync fails", pt: "sincronização falha", seen: [Resource],
        signal: "argocd_degraded", settle: 120, depth: Root, basis: Verdict, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// An operator cannot create a Secret from its source.
    SecretSyncFailed: "secret sync fails", pt: "sincronização de segredo falha", seen: [Resource],
        signal: "config_drift", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The controller has not accepted or programmed the Gateway.
    GatewayNotReady: "gateway not ready", pt: "gateway não está pronto", seen: [NoTraffic, Resource],
        signal: "ingress_error", settle: 300, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// A Gateway rejects the route, or cannot resolve its backends.
    RouteNotAccepted: "route does not work", pt: "rota não funciona", seen: [NoTraffic, Resource],
        signal: "ingress_error", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// An aggregated API, such as that of metrics-server, is not responding.
    APIServiceUnavailable: "API unavailable", pt: "API indisponível", seen: [Resource],
        signal: "error_rate", settle: 120, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// The last installation or upgrade of the release has failed.
    HelmReleaseFailed: "Helm release failed", pt: "Release do Helm com falha", seen: [Rollout, Resource],
        signal: "helm_release_failed", settle: 60, depth: Root, basis: Verdict, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// An interrupted Helm operation blocks all further operations on the release.
    HelmReleasePending: "Helm release is stuck", pt: "release do Helm travada", seen: [Rollout, Resource],
        signal: "helm_release_failed", settle: 900, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;

    // Certificates
    /// cert-manager cannot get the certificate from its issuer.
    CertificateNotIssued: "certificate not issued", pt: "certificado não emitido", seen: [Tls],
        signal: "certificate_expiring", settle: 300, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;
    /// A certificate will expire soon, and has not been renewed.
    CertificateExpiring: "certificate expires soon", pt: "certificado expira em breve", seen: [Tls],
        signal: "certificate_expiring", settle: 0, depth: Root, basis: RepeatedError, lacks: Nothing, graph: REQUESTS,
        changes: possibly(CERTIFICATES);
    /// A certificate is past its expiry date.
    CertificateExpired: "certificate expired", pt: "certificado expirado", seen: [Tls, Crashing],
        signal: "certificate_expiring", settle: 0, depth: Root, basis: RepeatedError, lacks: Nothing, graph: REQUESTS,
        changes: possibly(CERTIFICATES);
    /// The log says that a certificate has an unknown issuer or the wrong host name.
    CertificateUntrusted: "certificate cannot be verified", pt: "não é possível verificar o certificado",
        seen: [Tls, Crashing],
        signal: "error_rate", settle: 0, depth: Symptom, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: possibly(CERTIFICATES);
    /// The Ingress names a TLS Secret that does not exist.
    TLSSecretMissing: "TLS Secret missing", pt: "Secret de TLS ausente", seen: [Tls, NoTraffic],
        signal: "ingress_error", settle: 60, depth: Root, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD;

    // Rules of a team
    /// A line of the log matches one of your own rules, which gives the title and the advice.
    TeamRuleMatched: "known error in the log", pt: "erro conhecido no log", seen: [Crashing, Errors, Job],
        signal: "error_rate", settle: 0, depth: Root, basis: RepeatedError, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_application();

    // No rule knows the cause
    /// The workload has too few ready replicas, and no rule can explain why.
    UnknownCause: "not ready, cause unknown", pt: "não está pronto, causa desconhecida", seen: [NotReady, Creating],
        signal: "pod_not_ready", settle: 120, depth: Unknown, basis: State, lacks: Nothing, graph: REQUESTS,
        changes: NO_FIELD.or_application().or_rollout(Rollout::Anything);
}
