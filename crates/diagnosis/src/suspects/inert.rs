//! Changes that cannot make a program fail.

use crate::model::{Cause, Change, Symptom};

/// The causes for which a program ends by itself.
const ENDINGS: &[Cause] = &[
    Cause::ApplicationCrash,
    Cause::CommandNotFound,
    Cause::ConfigKeyMissing,
    Cause::DNSResolutionFailed,
    Cause::DatabaseAuthenticationFailed,
    Cause::DatabaseUnreachable,
    Cause::ImagePlatformMismatch,
    Cause::InitContainerFailed,
    Cause::JobFailed,
    Cause::OutOfMemory,
];
/// Fields that act only before a container starts, or after it is told to stop.
const OUTSIDE_OF_RUN: &[&str] = &[
    "imagePullSecrets",
    "priorityClassName",
    "terminationGracePeriodSeconds",
    "terminationMessagePath",
    "terminationMessagePolicy",
];

/// Returns whether a change is to a field that the failing program cannot notice.
pub(super) fn is_inert(symptom: &Symptom, change: &Change) -> bool {
    if !ENDINGS.contains(&symptom.cause) {
        return false;
    }
    if matches!(change.resource.kind.as_str(), "ConfigMap" | "Secret") {
        return change.field.starts_with("metadata.labels") || change.field.starts_with("metadata.annotations");
    }
    // The port of another workload can be the target of its Service.
    let is_own = change.resource == symptom.resource && change.is_of_template();
    is_own && (is_declared_port(change) || change.field.touches(OUTSIDE_OF_RUN))
}

/// A program listens where its own settings say, whatever its container declares.
fn is_declared_port(change: &Change) -> bool {
    let mut values = [&change.from, &change.to].into_iter().flatten();
    let is_of_node = change.field.touches(&["hostPort"]) || values.any(|value| value.contains("hostPort"));
    change.field.touches(&["ports"]) && !is_of_node
}
