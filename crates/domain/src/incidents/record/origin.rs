//! Tells from the labels of an incident which controller is responsible for its end.

use crate::{access::tenancy, incidents::record::annotations, storage::object::is_managed};
use opsdeck_diagnosis::{Cause, ResourceRef};
use opsdeck_resources::{Issue, Typed, issue::CAUSE_LABEL};

pub use opsdeck_api::incident::{
    ALERT_CAUSE, DECLARED_CAUSE, LOST_STATE_CAUSE, SILENT_CLUSTER_CAUSE, SLO_CAUSE, WRITE_OUTAGE_CAUSE,
};

const OTHER_CAUSES: [&str; 5] = [
    ALERT_CAUSE,
    SLO_CAUSE,
    SILENT_CLUSTER_CAUSE,
    WRITE_OUTAGE_CAUSE,
    LOST_STATE_CAUSE,
];
/// Annotation of a moved Issue with its former namespace.
pub const MOVED_FROM: &str = "opsdeck.io/moved-from";

/// Returns the cause of an incident that Opsdeck has opened.
pub fn cause(issue: &Issue) -> Option<&str> {
    issue.label(CAUSE_LABEL).filter(|_| is_managed(issue))
}

/// Returns whether the incident rests on a finding of the diagnosis.
pub fn is_diagnosed(issue: &Issue) -> bool {
    cause(issue).is_some_and(|cause| cause != DECLARED_CAUSE && !OTHER_CAUSES.contains(&cause))
}

/// Returns whether another outage is unlikely to explain the incident. A tenant can edit the
/// answer, which only chooses between a page at once and one in a summary.
pub(crate) fn has_own_cause(issue: &Issue) -> bool {
    annotations::has_own_cause(issue) == Some(true)
        || matches!(cause(issue), Some(WRITE_OUTAGE_CAUSE | LOST_STATE_CAUSE))
}

/// Returns whether Opsdeck opens incidents with this cause by itself.
pub fn is_detectable(cause: &str) -> bool {
    OTHER_CAUSES.contains(&cause) || Cause::ALL.iter().any(|it| it.name() == cause)
}

/// Returns whether the incident rests on alerts alone.
pub fn is_from_alert(issue: &Issue) -> bool {
    cause(issue) == Some(ALERT_CAUSE)
}

/// Returns whether a person has declared the incident.
pub fn is_declared(issue: &Issue) -> bool {
    cause(issue) == Some(DECLARED_CAUSE)
}

pub(crate) fn is_reopened_by_person(issue: &Issue) -> bool {
    annotations::reopening(issue).is_some()
}

/// Returns whether a person has declared or reopened the incident.
pub(crate) fn is_call_for_help(issue: &Issue) -> bool {
    is_declared(issue) || is_reopened_by_person(issue)
}

/// Returns whether a chaos experiment has caused the incident.
pub fn is_chaos(issue: &Issue) -> bool {
    issue.label("platform.chatcli.io/source") == Some("chaos-experiment")
}

/// Returns whether the ChatCLI operator has opened the incident for an Anomaly.
pub(crate) fn is_from_operator(issue: &Issue) -> bool {
    issue.label("platform.chatcli.io/resource").is_some()
}

/// Returns whether Opsdeck continues an Issue that others have created.
pub(crate) fn is_adopted(issue: &Issue) -> bool {
    annotations::adopted_signal(issue).is_some()
}

/// Returns whether an adopted incident rests on the word of its author alone.
pub(crate) fn is_reported(issue: &Issue) -> bool {
    is_adopted(issue) && cause(issue).is_none()
}

/// Returns the former namespace of a moved incident.
pub fn moved_from<'a>(issue: &'a impl Typed, own_namespace: &str) -> Option<&'a str> {
    (issue.annotation(MOVED_FROM)).filter(|_| issue.namespace() == own_namespace)
}

/// Returns the namespace of the workload, if Opsdeck has had to store its incident in another one.
/// The Issue must be [believed](crate::access::tenancy::is_believed), because a tenant can write the
/// same labels.
pub fn displaced_from(issue: &Issue) -> Option<&str> {
    let resource = &issue.spec.resource;
    let is_elsewhere = resource.namespace != issue.namespace() && tenancy::is_in(&resource.namespace, resource);
    (is_elsewhere && (is_diagnosed(issue) || is_from_alert(issue))).then_some(&resource.namespace)
}

/// Returns the object of an incident as the diagnosis names it. An Issue has no API group.
pub fn problem(issue: &Issue) -> ResourceRef {
    let resource = &issue.spec.resource;
    ResourceRef::new(&resource.kind, &resource.namespace, &resource.name)
}
