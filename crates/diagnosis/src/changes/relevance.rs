//! The fields and objects on which each cause depends.

use super::{Change, config::DATA, path};
use crate::{Cause, Finding, quantity};

/// The fit between a change and a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Relevance {
    Unrelated,
    Possible,
    /// The cause depends on the changed field, or the evidence names it.
    Direct,
}

impl Relevance {
    pub(super) fn if_named(is_named: bool) -> Self {
        if is_named { Self::Direct } else { Self::Possible }
    }
}

/// Stands for whole containers or init containers that were added or removed.
const CONTAINERS: &str = "whole containers";
/// Stands for the registry in the name of an image.
const REGISTRY: &str = "registry of image";
/// Stands for the labels of a node, as opposed to those of a pod template.
const NODE_LABELS: &str = "labels of node";
/// Fields of a pod that an application cannot notice.
const PLACEMENT: &[&str] = &[
    "affinity",
    "imagePullSecrets",
    "nodeName",
    "nodeSelector",
    "priorityClassName",
    "schedulerName",
    "terminationGracePeriodSeconds",
    "tolerations",
    "topologySpreadConstraints",
];
/// Fields that decide which program runs, and with which input.
const PROGRAM: &[&str] = &["image", "command", "args", "env", "envFrom", CONTAINERS, DATA];
/// Fields that an application takes addresses and credentials from.
const SETTINGS: &[&str] = &["command", "args", "env", "envFrom", DATA];
const NODE_CHOICE: &[&str] = &[
    "nodeSelector",
    "affinity",
    "tolerations",
    NODE_LABELS,
    "taints",
    "unschedulable",
];
const SCHEDULING: &[&str] = &[
    "nodeSelector",
    "affinity",
    "tolerations",
    "topologySpreadConstraints",
    "requests",
    "volumes",
    "taints",
    "unschedulable",
];
const DEMAND: &[&str] = &["replicas", CONTAINERS, "limits", "requests"];
const VOLUMES: &[&str] = &["volumes", "volumeMounts"];
/// Shorter names and values appear in a text by chance.
const MIN_MENTION_LENGTH: usize = 4;

/// The fields on which a cause depends. An entry is a part of a path, without the list items.
#[derive(Clone, Copy, Debug, Default)]
struct Dependencies {
    direct: &'static [&'static str],
    possible: &'static [&'static str],
    /// True if anything that the application notices can lead to the cause.
    is_general: bool,
    /// Kinds of which any object in the namespace can lead to the cause.
    kinds: &'static [&'static str],
}

impl Dependencies {
    fn on(direct: &'static [&'static str]) -> Self {
        Self {
            direct,
            ..Self::default()
        }
    }

    fn or(self, possible: &'static [&'static str]) -> Self {
        Self { possible, ..self }
    }

    fn or_application(self) -> Self {
        Self {
            is_general: true,
            ..self
        }
    }

    fn or_any(self, kinds: &'static [&'static str]) -> Self {
        Self { kinds, ..self }
    }
}

fn dependencies(cause: Cause) -> Dependencies {
    use Cause::*;
    let on = Dependencies::on;
    match cause {
        CPUQuotaExceeded => on(&["limits.cpu", "requests.cpu", "hard"])
            .or(DEMAND)
            .or_any(&["ResourceQuota"]),
        MemoryQuotaExceeded => on(&["limits.memory", "requests.memory", "hard"])
            .or(DEMAND)
            .or_any(&["ResourceQuota"]),
        PodQuotaExceeded | ServiceQuotaExceeded | StorageQuotaExceeded => {
            on(&["hard", "replicas"]).or_any(&["ResourceQuota"])
        }
        LimitRangeViolation => on(&["resources"]).or(&[CONTAINERS]),
        ServiceAccountMissing => on(&["serviceAccountName", "serviceAccount"]),
        PodSecurityViolation => on(&[
            "securityContext",
            "hostNetwork",
            "hostPID",
            "hostIPC",
            "hostPath",
            "hostPort",
        ])
        .or(&[CONTAINERS]),
        PodRejected => on(&["sysctls", "appArmorProfile", "nodeName"]).or(&[
            "securityContext",
            "resources",
            "nodeSelector",
            "hostPort",
        ]),
        APIAccessDenied => on(&["serviceAccountName", "automountServiceAccountToken"]).or(PROGRAM),
        AdmissionDenied => on(&[]).or(&["template"]),

        InsufficientCPU => on(&["requests.cpu"]).or(DEMAND).or_any(&["Node"]),
        InsufficientMemory => on(&["requests.memory"]).or(DEMAND).or_any(&["Node"]),
        InsufficientResource | TooManyPods => on(&[]).or(DEMAND).or_any(&["Node"]),
        NodeSelectorMismatch => on(&["nodeSelector", "nodeName"]).or(NODE_CHOICE).or_any(&["Node"]),
        NodeAffinityMismatch => on(&["nodeAffinity"]).or(NODE_CHOICE).or_any(&["Node"]),
        PodAffinityMismatch => on(&["podAffinity"]).or(&["labels"]),
        PodAntiAffinityConflict => on(&["podAntiAffinity"]).or(&["labels", "replicas"]),
        TopologySpreadConflict => on(&["topologySpreadConstraints"]).or(NODE_CHOICE).or_any(&["Node"]),
        TaintNotTolerated => on(&["tolerations", "taints"])
            .or(&["nodeSelector", "affinity"])
            .or_any(&["Node"]),
        NodeCordoned => on(&["unschedulable"]).or_any(&["Node"]),
        HostPortConflict => on(&["hostPort", "hostNetwork"]).or(&["replicas"]),
        DeviceUnavailable => on(&["resourceClaims"]).or(DEMAND),
        SchedulingGated => on(&["schedulingGates"]),
        Unschedulable | NodeProvisioningFailed => on(&[]).or(SCHEDULING).or_any(&["Node"]),
        SchedulerUnavailable => on(&["schedulerName"]),

        StorageClassMissing | VolumeAlreadyBound | VolumeNodeAffinityConflict | ProvisioningFailed | VolumePending => {
            on(&["persistentVolumeClaim", "ephemeral"]).or(&["nodeSelector", "nodeAffinity"])
        }
        VolumeMountFailed => on(VOLUMES).or(&[DATA]),
        VolumePermissionDenied => on(&["securityContext", "volumeMounts"]).or(&["image", "volumes"]),

        ImageNotFound | InvalidImageName | ImagePlatformMismatch | ImageSignatureRejected | ImagePullFailed => {
            on(&["image", "imagePullPolicy"]).or(&[CONTAINERS])
        }
        ImagePullUnauthorized => on(&["image", "imagePullSecrets", "serviceAccountName", DATA]).or(&[CONTAINERS]),
        RegistryUnreachable | ImagePullRateLimited => on(&[REGISTRY]),

        ConfigMapMissing => on(&["configMap", "configMapRef", "configMapKeyRef"]).or(&[CONTAINERS]),
        SecretMissing => on(&["secret", "secretRef", "secretKeyRef"]).or(&[CONTAINERS]),
        ConfigKeyMissing => {
            on(&["configMapKeyRef", "secretKeyRef", "items", DATA]).or(&["configMap", "secret", CONTAINERS])
        }
        CommandNotFound => {
            on(&["command", "args", "image"]).or(&["env", "workingDir", "volumeMounts", CONTAINERS, DATA])
        }
        InvalidSecurityContext => on(&["securityContext", "workingDir"]).or(&["image", CONTAINERS]),

        OutOfMemory => on(&["limits.memory"]).or(PROGRAM),
        CPUOverload => on(&["limits.cpu"]).or(PROGRAM),
        SlowResponses => on(&["limits.cpu"]).or_application(),
        RequestsFail => on(&[]).or_application().or_any(&["NetworkPolicy"]),
        Evicted => on(&["limits.ephemeral-storage", "sizeLimit"]).or(PROGRAM),
        PortConflict => on(&["ports", "hostNetwork"]).or(PROGRAM),
        DiskFull => on(&["sizeLimit"]),
        ScaledToZero => on(&["replicas"]),
        ApplicationCrash | InitContainerFailed | ContainerStartFailed | JobFailed | RolloutStuck | UnknownCause => {
            on(&[]).or_application()
        }
        DatabaseAuthenticationFailed | DatabaseReadOnly => on(&[]).or(SETTINGS),
        DatabaseUnreachable => on(&[]).or(SETTINGS).or_any(&["NetworkPolicy"]),

        LivenessProbePort | LivenessProbeProtocol | LivenessProbeTiming => {
            on(&["livenessProbe", "startupProbe"]).or_application()
        }
        ReadinessProbePort | ReadinessProbeProtocol | ReadinessProbeTiming => on(&["readinessProbe"]).or_application(),
        StartupProbeFailed => on(&["startupProbe"]).or_application(),
        ProbeFailed => on(&["readinessProbe", "livenessProbe"])
            .or_application()
            .or_any(&["NetworkPolicy"]),

        ServiceSelectorMismatch => on(&["selector", "template.metadata.labels"]),
        ServicePortMismatch | ServiceProtocolMismatch => on(&["ports"]),
        LoadBalancerPending => on(&["type", "loadBalancerClass", "loadBalancerIP"]),
        ServiceAddressWrong | GatewayMisrouted => on(&[]).or(SETTINGS),
        CertificateUntrusted => on(&[]).or(&["image", "args", "env", "volumes", "volumeMounts", DATA]),
        DNSResolutionFailed => on(&["dnsPolicy", "dnsConfig", "hostAliases", "hostNetwork"])
            .or(SETTINGS)
            .or_any(&["NetworkPolicy"]),
        IngressBackendMissing => on(&["backend", "defaultBackend"]),
        IngressClassMissing => on(&["ingressClassName"]),
        CronJobMissed => on(&["schedule", "timeZone", "suspend"]),
        AutoscalerMetricsUnavailable => on(&["requests", "metrics", "scaleTargetRef"]),
        AutoscalerInactive => on(&["scaleTargetRef"]),
        AutoscalerAtMaximum => on(&["maxReplicas"]),
        DisruptionBudgetBlocksEviction => on(&["minAvailable", "maxUnavailable", "replicas"]),
        _ => on(&[]),
    }
}

/// Returns the kinds of which any object in the namespace can lead to a cause.
pub(super) fn related_kinds(cause: Cause) -> &'static [&'static str] {
    dependencies(cause).kinds
}

/// Returns whether a change of a known field leads to a cause.
pub(super) fn has_direct_fields(cause: Cause) -> bool {
    !dependencies(cause).direct.is_empty()
}

/// Returns whether the content of a ConfigMap or a Secret can lead to a cause.
pub(super) fn depends_on_config(cause: Cause) -> bool {
    let fields = dependencies(cause);
    fields.is_general || fields.direct.contains(&DATA) || fields.possible.contains(&DATA)
}

pub(super) fn relevance(finding: &Finding, change: &Change) -> Relevance {
    if change.is_restart() || is_remedy(finding.cause, change) {
        return Relevance::Unrelated;
    }
    let dependencies = dependencies(finding.cause);
    let names = format!(".{}.", path::field_names(&change.field).collect::<Vec<_>>().join("."));
    let touches = |parts: &[&str]| parts.iter().any(|part| touches(change, &names, part));
    let is_noticed = || change.field == DATA || (names.contains(".template.spec.") && !touches(PLACEMENT));
    if touches(dependencies.direct) {
        Relevance::Direct
    } else if !(touches(dependencies.possible) || (dependencies.is_general && is_noticed())) {
        Relevance::Unrelated
    } else if is_in_evidence(finding, change) {
        Relevance::Direct
    } else {
        Relevance::Possible
    }
}

/// Returns whether a change can lead to a cause, given that the problem began with its rollout.
pub(super) fn can_explain(finding: &Finding, change: &Change) -> bool {
    use Cause::*;
    let touches = |names: &[&str]| path::field_names(&change.field).any(|name| names.contains(&name));
    let last = path::field_names(&change.field).last().unwrap_or_default();
    relevance(finding, change) > Relevance::Unrelated
        || match finding.cause {
            UnknownCause | RolloutStuck | PodRejected | Unschedulable | NodeNetworkUnavailable => true,
            // The nodes still have the earlier image.
            RegistryUnreachable | ImagePullRateLimited | ImagePullUnauthorized => {
                matches!(last, "image" | "imagePullPolicy" | "containers" | "initContainers")
            }
            CommandNotFound
            | InvalidSecurityContext
            | VolumePermissionDenied
            | VolumeMountFailed
            | DiskFull
            | PortConflict
            | DNSResolutionFailed => touches(&["containers", "initContainers", "securityContext"]),
            VolumeTooSmall | VolumeAccessModeMismatch | VolumeSelectorMismatch => touches(&["volumes"]),
            _ => false,
        }
}

/// Returns whether a change concerns a part of a path. `names` is the path without list items.
fn touches(change: &Change, names: &str, part: &str) -> bool {
    match part {
        CONTAINERS => names.ends_with(".containers.") || names.ends_with(".initContainers."),
        NODE_LABELS => names.starts_with(".metadata.labels."),
        REGISTRY => names.ends_with(".image.") && registry(&change.from) != registry(&change.to),
        _ => {
            let key = format!("\"{part}\":");
            names.contains(&format!(".{part}."))
                || [&change.from, &change.to]
                    .into_iter()
                    .flatten()
                    .any(|value| value.contains(&key))
        }
    }
}

fn registry(image: &Option<String>) -> Option<&str> {
    let (host, _) = image.as_ref()?.split_once('/')?;
    host.contains(['.', ':']).then_some(host)
}

/// Returns whether a change of an amount works against a cause, as a higher limit does for a
/// container without enough memory.
fn is_remedy(cause: Cause, change: &Change) -> bool {
    use Cause::*;
    if !path::field_names(&change.field).any(|name| matches!(name, "limits" | "requests" | "replicas")) {
        return false;
    }
    let [from, to] = [&change.from, &change.to].map(|amount| quantity::millicores(amount.as_ref()?));
    match cause {
        OutOfMemory | CPUOverload | SlowResponses | Evicted => from.is_some() && (to.is_none() || to > from),
        // A quota also refuses pods without an amount.
        InsufficientCPU | InsufficientMemory | InsufficientResource | TooManyPods | CPUQuotaExceeded
        | MemoryQuotaExceeded | PodQuotaExceeded => to.is_some() && to < from,
        _ => false,
    }
}

/// Returns whether the finding names the changed variable, or quotes the new value.
fn is_in_evidence(finding: &Finding, change: &Change) -> bool {
    let variable = path::key_after(&change.field, "env");
    let label = path::key_after(&change.field, "labels").filter(|_| change.resource.kind == "Node");
    let resource = path::key_after(&change.field, "requests").filter(|_| finding.cause == Cause::InsufficientResource);
    // Each message about a container can have its image.
    let value = change.to.as_deref().filter(|_| !change.field.ends_with(".image"));
    let mut words = [variable, label, resource, value].into_iter().flatten();
    words.any(|word| word.len() >= MIN_MENTION_LENGTH && !matches!(word, "true" | "false") && mentions(finding, word))
}

/// Returns whether the texts of a finding contain a word.
pub(super) fn mentions(finding: &Finding, word: &str) -> bool {
    let is_word_part = |c: char| c.is_alphanumeric() || c == '-' || c == '_';
    let evidence = finding.evidence.iter().map(|evidence| &evidence.text);
    evidence.chain([&finding.detail]).any(|text| {
        text.match_indices(word).any(|(start, _)| {
            !text[..start].ends_with(is_word_part) && !text[start + word.len()..].starts_with(is_word_part)
        })
    })
}
