//! The built-in kinds that have a pod template, and their properties.
//!
//! Objects name their kind as text, and it can be any kind. So the questions take that text, and
//! their answer is false for a kind that is no workload.

crate::words! {
    /// A built-in kind that has a pod template.
    #[derive(Clone, Copy, Debug, Eq, PartialEq)]
    pub enum WorkloadKind: name {
        Deployment = "Deployment",
        StatefulSet = "StatefulSet",
        DaemonSet = "DaemonSet",
        ReplicaSet = "ReplicaSet",
        Job = "Job",
        CronJob = "CronJob",
    }
}

const TEMPLATE_PATH: &str = "spec.template";

/// The methods of [`WorkloadKind`] with the same names explain the fields.
struct Properties {
    api_version: &'static str,
    plural: &'static str,
    short_name: Option<&'static str>,
    template_path: &'static str,
    revision_kind: Option<&'static str>,
    is_top_level: bool,
    is_batch: bool,
    is_scalable: bool,
    has_rollouts: bool,
    has_pod_status: bool,
    has_ordinals: bool,
    owns_pods: bool,
    runs_per_node: bool,
    keeps_failing_pods: bool,
}

impl WorkloadKind {
    const fn properties(self) -> &'static Properties {
        match self {
            Self::Deployment => &Properties {
                api_version: "apps/v1",
                plural: "deployments",
                short_name: Some("deploy"),
                template_path: TEMPLATE_PATH,
                revision_kind: Some("ReplicaSet"),
                is_top_level: true,
                is_batch: false,
                is_scalable: true,
                has_rollouts: true,
                has_pod_status: true,
                has_ordinals: false,
                owns_pods: false,
                runs_per_node: false,
                keeps_failing_pods: false,
            },
            Self::StatefulSet => &Properties {
                api_version: "apps/v1",
                plural: "statefulsets",
                short_name: Some("sts"),
                template_path: TEMPLATE_PATH,
                revision_kind: Some("ControllerRevision"),
                is_top_level: true,
                is_batch: false,
                is_scalable: true,
                has_rollouts: true,
                has_pod_status: true,
                has_ordinals: true,
                owns_pods: true,
                runs_per_node: false,
                keeps_failing_pods: true,
            },
            Self::DaemonSet => &Properties {
                api_version: "apps/v1",
                plural: "daemonsets",
                short_name: Some("ds"),
                template_path: TEMPLATE_PATH,
                revision_kind: Some("ControllerRevision"),
                is_top_level: true,
                is_batch: false,
                is_scalable: false,
                has_rollouts: true,
                has_pod_status: true,
                has_ordinals: false,
                owns_pods: true,
                runs_per_node: true,
                keeps_failing_pods: false,
            },
            Self::ReplicaSet => &Properties {
                api_version: "apps/v1",
                plural: "replicasets",
                short_name: None,
                template_path: TEMPLATE_PATH,
                revision_kind: None,
                is_top_level: false,
                is_batch: false,
                is_scalable: false,
                has_rollouts: false,
                has_pod_status: false,
                has_ordinals: false,
                owns_pods: true,
                runs_per_node: false,
                keeps_failing_pods: false,
            },
            Self::Job => &Properties {
                api_version: "batch/v1",
                plural: "jobs",
                short_name: None,
                template_path: TEMPLATE_PATH,
                revision_kind: None,
                is_top_level: true,
                is_batch: true,
                is_scalable: false,
                has_rollouts: false,
                has_pod_status: true,
                has_ordinals: false,
                owns_pods: true,
                runs_per_node: false,
                keeps_failing_pods: false,
            },
            Self::CronJob => &Properties {
                api_version: "batch/v1",
                plural: "cronjobs",
                short_name: Some("cj"),
                template_path: "spec.jobTemplate.spec.template",
                revision_kind: Some("Job"),
                is_top_level: true,
                is_batch: true,
                is_scalable: false,
                has_rollouts: false,
                has_pod_status: false,
                has_ordinals: false,
                owns_pods: false,
                runs_per_node: false,
                keeps_failing_pods: false,
            },
        }
    }

    pub fn of(kind: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|known| known.name() == kind)
    }

    /// Returns the names of the kinds with a property: `names(WorkloadKind::has_rollouts)`.
    pub fn names(has_property: fn(&str) -> bool) -> impl Iterator<Item = &'static str> + Clone {
        let all = Self::ALL.into_iter().map(Self::name);
        all.filter(move |kind| has_property(kind))
    }

    pub const fn api_version(self) -> &'static str {
        self.properties().api_version
    }

    /// Returns the name of the resource in URLs and in RBAC rules.
    pub const fn plural(self) -> &'static str {
        self.properties().plural
    }

    /// Returns the abbreviation that Opsdeck accepts for the kind.
    pub const fn short_name(self) -> Option<&'static str> {
        self.properties().short_name
    }

    /// Returns the path of the pod template. Custom kinds usually have that of a Deployment.
    pub fn template_path(kind: &str) -> &'static str {
        Self::of(kind).map_or(TEMPLATE_PATH, |kind| kind.properties().template_path)
    }

    /// Returns the kind of the owned objects that keep the earlier templates of a workload.
    pub fn revision_kind(kind: &str) -> Option<&'static str> {
        Self::of(kind)?.properties().revision_kind
    }

    /// Returns whether the earlier templates of a kind stay in the cluster.
    pub fn has_revisions(kind: &str) -> bool {
        Self::revision_kind(kind).is_some()
    }

    /// Returns whether people create and name objects of a kind. A ReplicaSet is only a part of its
    /// Deployment.
    pub fn is_top_level(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| kind.properties().is_top_level)
    }

    /// Returns whether the pods of a kind are meant to end.
    pub fn is_batch(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| kind.properties().is_batch)
    }

    /// Returns whether people and autoscalers set the `spec.replicas` of a kind.
    pub fn is_scalable(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| kind.properties().is_scalable)
    }

    /// Returns whether `kubectl rollout` manages a kind.
    pub fn has_rollouts(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| kind.properties().has_rollouts)
    }

    /// Returns whether a kind is at the top level and counts its pods in its status.
    pub fn has_pod_status(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| kind.properties().has_pod_status)
    }

    /// Returns whether the pods of a kind have fixed names, such as `db-0` and `db-1`.
    pub fn has_ordinals(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| kind.properties().has_ordinals)
    }

    /// Returns whether a kind is the direct owner of its pods.
    pub fn owns_pods(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| kind.properties().owns_pods)
    }

    /// Returns whether a kind has one pod for each node, which comes and goes with that node.
    pub fn runs_per_node(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| kind.properties().runs_per_node)
    }

    /// Returns whether the rollout of a kind waits for a failing pod instead of replacing it.
    ///
    /// <https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback>
    pub fn keeps_failing_pods(kind: &str) -> bool {
        Self::of(kind).is_some_and(|kind| kind.properties().keeps_failing_pods)
    }
}

#[cfg(test)]
mod tests {
    use super::WorkloadKind;

    fn kinds(has_property: fn(&str) -> bool) -> String {
        assert!(!has_property("Pod"));
        WorkloadKind::names(has_property).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn workload_kinds_have_their_properties() {
        assert_eq!(kinds(WorkloadKind::has_rollouts), "Deployment StatefulSet DaemonSet");
        assert_eq!(
            kinds(WorkloadKind::has_revisions),
            "Deployment StatefulSet DaemonSet CronJob"
        );
        assert_eq!(kinds(WorkloadKind::owns_pods), "StatefulSet DaemonSet ReplicaSet Job");
        assert_eq!(
            kinds(WorkloadKind::is_top_level),
            "Deployment StatefulSet DaemonSet Job CronJob"
        );
        assert_eq!(
            kinds(|kind| WorkloadKind::template_path(kind) != "spec.template"),
            "CronJob"
        );
    }
}
