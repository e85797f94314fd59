//! Access to events.

use jiff::Timestamp;
use opsdeck_api::{diagnosis::EvidenceOrigin, phrase};

use super::lean::Event;
use crate::{
    logs::programs::Role,
    model::{Evidence, ResourceRef, remedy::FIELD_MANAGER},
};

/// The components of Kubernetes that report Events, without a final `-controller`.
const KUBERNETES: [&str; 23] = [
    "attachdetach",
    "controllermanager",
    "cronjob",
    "daemonset",
    "default-scheduler",
    "deployment",
    "endpoint",
    "endpoint-slice",
    "endpoint-slice-mirroring",
    "ephemeral_volume",
    "horizontal-pod-autoscaler",
    "ipallocator-repair",
    "job",
    "kube-proxy",
    "kubelet",
    "node",
    "persistentvolume",
    "replicaset",
    "replication",
    "service",
    "statefulset",
    "taint-eviction",
    "volume_expand",
];

/// Returns the last time at which an event happened.
pub(crate) fn event_time(event: &Event) -> Option<Timestamp> {
    let series = event
        .series
        .as_ref()
        .and_then(|series| series.last_observed_time.as_ref());
    series
        .map(|time| time.0)
        .or(event.last_timestamp.as_ref().map(|time| time.0))
        .or(event.event_time.as_ref().map(|time| time.0))
        .or(event.first_timestamp.as_ref().map(|time| time.0))
}

/// Returns the first time at which an event happened.
pub(crate) fn first_time(event: &Event) -> Option<Timestamp> {
    let first = event.first_timestamp.as_ref().map(|time| time.0);
    first
        .or(event.event_time.as_ref().map(|time| time.0))
        .or_else(|| event_time(event))
}

/// Returns whether an event is about an object of another namespace. The API server accepts that
/// from any tenant if `eventTime` is set: see `legacyValidateEvent` in Kubernetes.
pub(super) fn is_foreign(event: &Event) -> bool {
    let (Some(own), Some(other)) = (&event.metadata.namespace, &event.involved_object.namespace) else {
        return false;
    };
    event.event_time.is_some() && !other.is_empty() && own != other
}

/// Returns the program that has written an event, or an empty text.
pub(crate) fn reporter(event: &Event) -> &str {
    event.reporting_component.as_deref().unwrap_or_default()
}

/// Returns false for the Events of Kubernetes and Opsdeck, and for the normal ones of deploy tools.
pub(crate) fn is_of_third_party(event: &Event) -> bool {
    let reporter = reporter(event);
    !KUBERNETES.contains(&reporter.trim_end_matches("-controller"))
        && reporter != FIELD_MANAGER
        && (is_warning(event) || !Role::DeployTool.is_named_in(reporter))
}

pub(crate) fn is_warning(event: &Event) -> bool {
    event.type_.as_deref() == Some("Warning")
}

pub(crate) fn has_reason(event: &Event, reasons: &[&str]) -> bool {
    event.reason.as_deref().is_some_and(|reason| reasons.contains(&reason))
}

/// Returns the message of an event, without the prefix that client-go adds when it merges events.
pub(crate) fn event_message(event: &Event) -> &str {
    let message = event.message.as_deref().unwrap_or_default();
    message
        .strip_prefix("(combined from similar events): ")
        .unwrap_or(message)
}

pub(crate) fn event_evidence(event: &Event) -> Evidence {
    let involved = &event.involved_object;
    let kind = involved.kind.as_deref().unwrap_or("object");
    let name = involved.name.as_deref().unwrap_or_default();
    // The events of a node or a volume are in the namespace `default`, but do not belong to it.
    let is_cluster_scoped = matches!(kind, "Namespace" | "Node" | "PersistentVolume");
    let namespace = involved.namespace.as_deref().or(event.metadata.namespace.as_deref());
    let namespace = namespace.filter(|_| !is_cluster_scoped).unwrap_or_default();
    let object = ResourceRef::new(kind, namespace, name).in_api(involved.api_version.as_deref().unwrap_or_default());
    let source = phrase!("event of {} {name}", kind.to_lowercase());
    Evidence::new(EvidenceOrigin::Event, object, source, event_message(event)).at(event_time(event))
}
