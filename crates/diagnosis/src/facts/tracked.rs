//! The fields whose changes are reported, by kind.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use opsdeck_api::WorkloadKind;

use super::managers;

const WORKLOAD_FIELDS: &[&str] = &[
    "spec.replicas",
    "spec.paused",
    "spec.minReadySeconds",
    "spec.strategy",
    "spec.updateStrategy",
    "spec.template",
];
/// The built-in kinds whose changes are reported, with their fields.
const TRACKED: &[(&str, &[&str])] = &[
    ("Service", &["spec"]),
    ("Ingress", &["spec"]),
    ("NetworkPolicy", &["spec"]),
    ("ResourceQuota", &["spec"]),
    ("LimitRange", &["spec"]),
    ("HorizontalPodAutoscaler", &["spec"]),
    ("PodDisruptionBudget", &["spec"]),
    (WorkloadKind::Deployment.name(), WORKLOAD_FIELDS),
    (WorkloadKind::StatefulSet.name(), WORKLOAD_FIELDS),
    (WorkloadKind::DaemonSet.name(), WORKLOAD_FIELDS),
    (
        WorkloadKind::CronJob.name(),
        &["spec.schedule", "spec.timeZone", "spec.suspend", "spec.jobTemplate"],
    ),
    ("ConfigMap", &["data"]),
    ("Secret", &["data"]),
    ("Node", &["metadata.labels", "spec.taints", "spec.unschedulable"]),
    ("Namespace", &["metadata.labels"]),
    ("MutatingWebhookConfiguration", &["webhooks"]),
    ("ValidatingWebhookConfiguration", &["webhooks"]),
];

/// Returns the reported fields of a built-in kind.
pub fn tracked_fields(kind: &str) -> Option<&'static [&'static str]> {
    let (_, fields) = TRACKED.iter().find(|(tracked, _)| *tracked == kind)?;
    Some(fields)
}

/// Reduces the `managedFields` of an object to what tells the time and the manager of a change.
pub(crate) fn trim_managers(kind: &str, entries: Option<Vec<ManagedFieldsEntry>>) -> Option<Vec<ManagedFieldsEntry>> {
    if kind == "ControllerRevision" {
        let time = entries?.into_iter().filter_map(|entry| entry.time).max();
        return Some(vec![ManagedFieldsEntry {
            time,
            ..Default::default()
        }]);
    }
    tracked_fields(kind)?;
    Some(managers::compact(kind, entries?))
}
