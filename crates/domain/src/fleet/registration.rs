//! The settings of a ClusterRegistration, and its status in the words of the ChatCLI operator.

use super::{Member, Reason};
use crate::{
    formats::duration,
    storage::object::{self, Conditions},
};
use jiff::Timestamp;
use opsdeck_resources::{Change, ClusterRegistration, ConditionStatus, StringMap, Typed as _, is_dns_label, moment};
use std::time::Duration;

/// Annotation of a registration. A member cannot choose where its links lead.
const DASHBOARD_URL: &str = "opsdeck.io/dashboard-url";
/// Annotation of a registration with the Lease of the member's Opsdeck, as `namespace/name`.
pub const LEASE: &str = "opsdeck.io/lease";
const DEFAULT_LEASE: &str = "opsdeck/opsdeck-diagnosis";
/// Annotation of a Secret with the registrations that may use it, as `namespace/name,…`.
pub const BINDING: &str = "platform.chatcli.io/cluster-registration";
const CONNECTED: &str = "Connected";
const DEGRADED: &str = "Degraded";
const MAX_URL_BYTES: usize = 500;
const MIN_INTERVAL: Duration = Duration::from_secs(1);
/// With the timeout of a check, a silent cluster is noticed within a minute.
const MAX_INTERVAL: Duration = Duration::from_secs(30);

pub fn check_interval(registration: &ClusterRegistration) -> Duration {
    let interval = duration::parse(&registration.spec.health_check_interval).ok();
    (interval.filter(|interval| interval.is_positive()))
        .map_or(MAX_INTERVAL, |it| it.unsigned_abs().clamp(MIN_INTERVAL, MAX_INTERVAL))
}

/// Returns whether the annotations of a Secret allow the registration to use it.
pub fn is_bound(registration: &ClusterRegistration, annotations: &StringMap) -> bool {
    let own = Some((registration.namespace(), registration.name()));
    (annotations.get(BINDING)).is_some_and(|names| names.split(',').any(|name| name.trim().split_once('/') == own))
}

/// Returns whether the watches of `old` can go on for `new`.
pub fn is_same(old: &ClusterRegistration, new: &ClusterRegistration) -> bool {
    old.metadata.uid == new.metadata.uid
        && old.spec == new.spec
        && [DASHBOARD_URL, LEASE]
            .iter()
            .all(|key| old.annotation(key) == new.annotation(key))
}

/// Returns the namespace and the name of the member's Lease. None if the annotation is invalid.
pub fn lease(registration: &ClusterRegistration) -> Option<(&str, &str)> {
    let (namespace, name) = registration
        .annotation(LEASE)
        .unwrap_or(DEFAULT_LEASE)
        .split_once('/')?;
    (is_dns_label(namespace) && name.split('.').all(is_dns_label)).then_some((namespace, name))
}

/// Returns None unless the URL is http(s), without a user, a query or a fragment.
pub(super) fn dashboard_url(registration: &ClusterRegistration) -> Option<String> {
    let url = registration.annotation(DASHBOARD_URL)?.trim_end_matches('/');
    let rest = url.strip_prefix("https://").or(url.strip_prefix("http://"))?;
    let is_plain = rest
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "-._~:/[]%".contains(c));
    (is_plain && url.len() <= MAX_URL_BYTES).then(|| url.to_owned())
}

pub(super) fn disconnected_at(registration: &ClusterRegistration) -> Option<Timestamp> {
    let status = registration.status.as_ref().filter(|status| !status.connected)?;
    object::find(&status.conditions, CONNECTED)?.last_transition_time
}

/// Returns the write that stores the last health check. After a failure, the last numbers stay.
pub fn status_change(registration: &ClusterRegistration, member: &Member) -> Option<Change> {
    let is_connected = member.is_stable || (member.stale_since().is_none() && disconnected_at(registration).is_none());
    let result = match &member.failure {
        Some(failure) if failure.reason != Reason::Hub && !member.is_first_failure() => Err(failure),
        None if is_connected => Ok(&member.health),
        _ => return None,
    };
    let mut status = registration.status.clone().unwrap_or_default();
    status.connected = result.is_ok();
    status.last_health_check = Some(moment::format(member.checked_at).as_str().into());
    if status.connected {
        status.active_issues = member.incidents.open.len() as i32;
        status.active_remediations = member.fixes.active() as i32;
    }
    let mut conditions = Conditions::new(&mut status.conditions, registration, member.checked_at);
    match result {
        Ok(health) => {
            status.kubernetes_version.clone_from(&health.version);
            (status.node_count, status.namespace_count) = (health.nodes, health.namespaces);
            conditions.set(CONNECTED, true, "HealthCheckPassed", "Nodes and namespaces listed");
            let message = format!(
                "{} of {} nodes are ready",
                health.nodes - health.unready_nodes,
                health.nodes
            );
            match health.unready_nodes {
                0 => conditions.set(DEGRADED, false, "AllNodesReady", &message),
                _ => conditions.set(DEGRADED, true, "NodesNotReady", &message),
            }
        }
        Err(failure) => {
            let reason = match failure.reason {
                Reason::Nodes => "NodeListFailed",
                Reason::Namespaces => "NamespaceListFailed",
                Reason::Watch => "WatchFailed",
                Reason::Lease => "LeaseUnreadable",
                Reason::Stopped => "OpsdeckStopped",
                _ => "KubeconfigUnusable",
            };
            conditions.set(CONNECTED, false, reason, failure.message.as_str());
            conditions.set_status(
                DEGRADED,
                ConditionStatus::Unknown,
                "Disconnected",
                "The nodes are unknown",
            );
        }
    }
    object::replace(registration, registration.status.as_ref(), &status)
}
