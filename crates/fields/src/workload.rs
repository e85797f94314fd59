//! The built-in kinds that have a pod template.

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum WorkloadKind {
    Deployment,
    StatefulSet,
    DaemonSet,
    ReplicaSet,
    Job,
    CronJob,
}

impl WorkloadKind {
    /// The kinds that `kubectl rollout` manages.
    pub const WITH_ROLLOUTS: [Self; 3] = [Self::Deployment, Self::StatefulSet, Self::DaemonSet];
    /// The kinds whose earlier templates stay in the cluster.
    pub const WITH_REVISIONS: [Self; 4] = [Self::Deployment, Self::StatefulSet, Self::DaemonSet, Self::CronJob];

    pub fn of(kind: &str) -> Option<Self> {
        let mut all = Self::WITH_REVISIONS.into_iter().chain([Self::ReplicaSet, Self::Job]);
        all.find(|known| known.name() == kind)
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Deployment => "Deployment",
            Self::StatefulSet => "StatefulSet",
            Self::DaemonSet => "DaemonSet",
            Self::ReplicaSet => "ReplicaSet",
            Self::Job => "Job",
            Self::CronJob => "CronJob",
        }
    }

    pub const fn api_version(self) -> &'static str {
        match self {
            Self::Deployment | Self::StatefulSet | Self::DaemonSet | Self::ReplicaSet => "apps/v1",
            Self::Job | Self::CronJob => "batch/v1",
        }
    }

    pub fn has_rollouts(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| Self::WITH_ROLLOUTS.contains(&kind))
    }

    pub fn has_revisions(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| Self::WITH_REVISIONS.contains(&kind))
    }

    /// Returns whether a kind is the direct owner of its pods.
    pub fn owns_pods(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| !matches!(kind, Self::Deployment | Self::CronJob))
    }

    /// Returns the path of the pod template. Custom kinds usually have that of a Deployment.
    pub fn template_path(kind: &str) -> &'static str {
        match Self::of(kind) {
            Some(Self::CronJob) => "spec.jobTemplate.spec.template",
            _ => "spec.template",
        }
    }
}
