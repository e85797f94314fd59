//! The causes that the rules can name.

use std::time::Duration;

use serde::Serialize;

/// Defines [`Cause`] from a table: name, title, signal type, and seconds to settle.
macro_rules! causes {
    ($($name:ident: $title:literal, $signal:literal, $settle:literal;)*) => {
        /// Cause of a problem.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Deserialize, Serialize)]
        pub enum Cause {
            $(#[doc = $title] $name,)*
        }

        impl Cause {
            /// All causes.
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            /// Returns the name for labels and the API.
            pub fn name(self) -> &'static str {
                match self { $(Self::$name => stringify!($name),)* }
            }

            /// Returns a short phrase for people, for example "image not found".
            pub fn title(self) -> &'static str {
                match self { $(Self::$name => $title,)* }
            }

            /// Returns the `signalType` of an Issue with this cause.
            pub fn signal(self) -> &'static str {
                match self { $(Self::$name => $signal,)* }
            }

            /// Returns how long a problem must last before it is reported.
            pub fn settle_time(self) -> Duration {
                Duration::from_secs(match self { $(Self::$name => $settle,)* })
            }
        }
    };
}

causes! {
    // Admission
    CPUQuotaExceeded: "CPU quota exceeded", "deploy_failing", 0;
    MemoryQuotaExceeded: "memory quota exceeded", "deploy_failing", 0;
    PodQuotaExceeded: "pod quota exceeded", "deploy_failing", 0;
    ServiceQuotaExceeded: "service quota exceeded", "deploy_failing", 0;
    StorageQuotaExceeded: "storage quota exceeded", "pvc_pending", 0;
    ServiceAccountMissing: "service account missing", "deploy_failing", 15;
    PodSecurityViolation: "pod security violation", "deploy_failing", 0;
    LimitRangeViolation: "limit range violation", "deploy_failing", 0;
    AdmissionWebhookUnavailable: "admission webhook unavailable", "deploy_failing", 15;
    AdmissionDenied: "pods refused by admission control", "deploy_failing", 0;

    // Scheduling
    InsufficientCPU: "not enough CPU on any node", "pod_not_ready", 60;
    InsufficientMemory: "not enough memory on any node", "pod_not_ready", 60;
    InsufficientResource: "not enough of a resource on any node", "pod_not_ready", 60;
    TooManyPods: "nodes have no room for more pods", "pod_capacity_high", 60;
    NodeSelectorMismatch: "no node matches the node selector", "pod_not_ready", 60;
    NodeAffinityMismatch: "no node matches the node affinity", "pod_not_ready", 60;
    PodAffinityMismatch: "no node satisfies the pod affinity", "pod_not_ready", 60;
    PodAntiAffinityConflict: "pod anti-affinity excludes all nodes", "pod_not_ready", 60;
    TopologySpreadConflict: "topology spread excludes all nodes", "pod_not_ready", 60;
    TaintNotTolerated: "taint not tolerated", "pod_not_ready", 60;
    NodeCordoned: "nodes are cordoned", "pod_not_ready", 60;
    HostPortConflict: "host port in use on all nodes", "pod_not_ready", 60;
    SchedulerUnavailable: "scheduler unavailable", "pod_not_ready", 60;
    DeviceUnavailable: "requested device is not available", "pod_not_ready", 60;
    NodeProvisioningFailed: "autoscaler cannot add a node", "pod_not_ready", 60;
    NodeProvisioningSlow: "requested node has not joined", "pod_not_ready", 900;
    SchedulingGated: "scheduling gate holds the pod", "pod_not_ready", 1800;
    Unschedulable: "pod cannot be scheduled", "pod_not_ready", 60;

    // Storage
    StorageClassMissing: "storage class missing", "pvc_pending", 0;
    VolumeTooSmall: "no volume is large enough", "pvc_pending", 120;
    VolumeAccessModeMismatch: "no volume has the access mode", "pvc_pending", 120;
    VolumeSelectorMismatch: "no volume matches the selector", "pvc_pending", 120;
    VolumeAlreadyBound: "volume already in use", "pvc_pending", 120;
    VolumeNodeAffinityConflict: "volume is on another node", "pvc_pending", 60;
    ProvisioningFailed: "volume provisioning failed", "pvc_pending", 120;
    VolumePending: "claim has no volume", "pvc_pending", 120;
    VolumeCopySlow: "volume is still being filled", "pvc_pending", 3600;
    VolumeResizeFailed: "volume cannot be enlarged", "pvc_pending", 300;
    VolumeMountFailed: "volume cannot be mounted", "pod_not_ready", 30;
    VolumePermissionDenied: "no permission to use the volume", "pod_not_ready", 0;

    // Images
    ImageNotFound: "image not found", "image_pull_error", 0;
    ImagePullUnauthorized: "no permission to pull the image", "image_pull_error", 0;
    RegistryUnreachable: "image registry unreachable", "image_pull_error", 30;
    InvalidImageName: "invalid image name", "image_pull_error", 0;
    ImagePlatformMismatch: "image is built for another platform", "image_pull_error", 0;
    ImagePullRateLimited: "image pulls are rate-limited", "image_pull_error", 60;
    ImageSignatureRejected: "image signature rejected", "image_pull_error", 0;
    ImagePullFailed: "image cannot be pulled", "image_pull_error", 0;

    // Configuration
    ConfigMapMissing: "ConfigMap missing", "pod_not_ready", 15;
    SecretMissing: "Secret missing", "pod_not_ready", 15;
    ConfigKeyMissing: "configuration key missing", "pod_not_ready", 15;
    CommandNotFound: "command not found in the image", "crashloop_backoff", 0;
    InvalidSecurityContext: "invalid security context", "pod_not_ready", 0;
    ContainerStartFailed: "container cannot be started", "crashloop_backoff", 30;

    // Runtime
    OutOfMemory: "out of memory", "oom_kill", 0;
    ApplicationCrash: "application crashes", "crashloop_backoff", 0;
    InitContainerFailed: "init container fails", "crashloop_backoff", 0;
    PortConflict: "port already in use", "crashloop_backoff", 0;
    ScaledToZero: "scaled to zero", "deploy_failing", 60;
    Evicted: "pods evicted", "pod_restart", 0;
    PodRejected: "node refuses the pods", "pod_not_ready", 0;
    DatabaseAuthenticationFailed: "database login fails", "crashloop_backoff", 0;
    DatabaseUnreachable: "database unreachable", "crashloop_backoff", 0;
    DatabaseReadOnly: "database is read-only", "error_rate", 0;
    DatabaseConnectionsExhausted: "no free database connections", "error_rate", 0;
    APIAccessDenied: "service account lacks a permission", "crashloop_backoff", 0;
    DiskFull: "disk full", "disk_pressure", 0;
    CPUOverload: "not enough CPU time", "cpu_high", 0;
    RequestsFail: "requests fail", "error_rate", 0;
    SlowResponses: "responses are slow", "latency", 0;

    // Probes
    LivenessProbePort: "liveness probe checks the wrong port", "pod_restart", 0;
    LivenessProbeProtocol: "liveness probe uses the wrong protocol", "pod_restart", 0;
    LivenessProbeTiming: "liveness probe is too strict", "pod_restart", 0;
    ReadinessProbePort: "readiness probe checks the wrong port", "pod_not_ready", 0;
    ReadinessProbeProtocol: "readiness probe uses the wrong protocol", "pod_not_ready", 0;
    ReadinessProbeTiming: "readiness probe is too strict", "pod_not_ready", 0;
    StartupProbeFailed: "startup probe fails", "pod_restart", 0;
    ProbeFailed: "health check fails", "pod_not_ready", 0;

    // Services
    ServiceSelectorMismatch: "service selects no pods", "error_rate", 60;
    ServicePortMismatch: "service port does not match the container", "error_rate", 0;
    ServiceProtocolMismatch: "service protocol does not match the container", "error_rate", 0;
    ServiceAddressWrong: "wrong service address configured", "error_rate", 0;
    GatewayMisrouted: "gateway sends requests to the wrong service", "error_rate", 0;
    DNSResolutionFailed: "DNS resolution fails", "network_unavailable", 0;
    LoadBalancerPending: "load balancer has no address", "ingress_error", 120;
    LoadBalancerSyncFailed: "load balancer cannot be updated", "ingress_error", 300;
    IngressBackendMissing: "ingress backend missing", "ingress_error", 60;
    IngressClassMissing: "ingress class missing", "ingress_error", 60;

    // Nodes
    KubeletUnavailable: "node does not respond", "node_not_ready", 0;
    ContainerRuntimeUnavailable: "container runtime unavailable", "node_not_ready", 0;
    KubeProxyUnavailable: "kube-proxy unavailable", "network_unavailable", 60;
    NodeNetworkUnavailable: "node network unavailable", "network_unavailable", 30;
    NodeNetworkDegraded: "node network is unreliable", "network_unavailable", 60;
    NodeMemoryPressure: "node is low on memory", "memory_high", 0;
    NodeDiskPressure: "node is low on disk space", "disk_pressure", 0;
    NodePIDPressure: "node is low on process IDs", "pid_pressure", 0;
    NodeDegraded: "node reports a fault", "node_not_ready", 60;

    // Rollouts, jobs, scaling
    RolloutStuck: "rollout is stuck", "deploy_failing", 0;
    ChangeNotObserved: "controller has not read the change", "deploy_failing", 300;
    DeletionStuck: "deletion is stuck", "deploy_failing", 0;
    JobFailed: "job failed", "job_failed", 0;
    JobBlockedBySidecar: "sidecar keeps the job running", "job_failed", 300;
    PodFailed: "pod failed", "job_failed", 0;
    CronJobMissed: "cron job missed its schedule", "cronjob_missed", 0;
    AutoscalerMetricsUnavailable: "autoscaler has no metrics", "hpa_maxed", 300;
    AutoscalerAtMaximum: "autoscaler at its maximum", "hpa_maxed", 300;
    AutoscalerInactive: "autoscaler cannot scale", "hpa_maxed", 300;
    DisruptionBudgetBlocksEviction: "disruption budget blocks eviction", "config_drift", 300;
    NetworkLatency: "connections are slow", "latency", 0;

    // Custom resources, APIServices and Helm
    ResourceFailed: "controller reports a failure", "deploy_failing", 120;
    ResourceNotReady: "not ready", "deploy_failing", 300;
    ResourceStuck: "reconciliation does not finish", "deploy_failing", 1200;
    RunFailed: "latest run failed", "job_failed", 60;
    GitOpsSyncFailed: "sync fails", "argocd_degraded", 120;
    SecretSyncFailed: "secret sync fails", "config_drift", 60;
    GatewayNotReady: "gateway not ready", "ingress_error", 300;
    RouteNotAccepted: "route does not work", "ingress_error", 60;
    APIServiceUnavailable: "API unavailable", "error_rate", 120;
    HelmReleaseFailed: "Helm release failed", "helm_release_failed", 60;
    HelmReleasePending: "Helm release is stuck", "helm_release_failed", 900;

    // Certificates
    CertificateNotIssued: "certificate not issued", "certificate_expiring", 300;
    CertificateExpiring: "certificate expires soon", "certificate_expiring", 0;
    CertificateExpired: "certificate expired", "certificate_expiring", 0;
    CertificateUntrusted: "certificate cannot be verified", "error_rate", 0;
    TLSSecretMissing: "TLS Secret missing", "ingress_error", 60;

    // No rule knows the cause
    UnknownCause: "not ready, cause unknown", "pod_not_ready", 120;
}

impl Cause {
    /// Returns whether the pods are ready, and only signals show the problem.
    pub fn is_measured(self) -> bool {
        matches!(self, Self::RequestsFail | Self::SlowResponses | Self::CPUOverload)
    }
}
