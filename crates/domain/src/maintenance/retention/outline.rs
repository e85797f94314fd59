//! The facts that are kept about an object for which the memory has no room.

use super::{events, incident};
use crate::incidents::record::status::is_open;
use jiff::Timestamp;
use opsdeck_resources::{Address, Kind, Object, Typed as _};

/// Tells whether an object can be due, and which others the decision about it needs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outline {
    /// Empty for an audit event, and for an object that names no incident.
    pub(super) incident: String,
    pub(super) is_open: bool,
    /// The end of an Issue, the time of an audit event, or else the creation.
    pub(super) time: Option<Timestamp>,
}

impl Outline {
    /// Returns None for an object that belongs to no incident and is never deleted.
    pub fn of(object: &Object) -> Option<Self> {
        let created = object.meta().creation_timestamp.as_ref().map(|time| time.0);
        let (incident, is_open, time) = match object {
            Object::Issue(it) => (it.name(), is_open(it), incident::end_of_issue(it)),
            Object::RemediationPlan(it) => (it.spec.issue_ref.name.as_str(), incident::is_open_plan(it), created),
            Object::ApprovalRequest(it) if !incident::is_of_drill(it) => {
                (it.spec.issue_ref.name.as_str(), incident::is_open_request(it), created)
            }
            Object::AIInsight(it) => (it.spec.issue_ref.name.as_str(), false, created),
            Object::Anomaly(it) => (incident::incident_of_anomaly(it), false, created),
            Object::PostMortem(it) => {
                let owner = incident::owners(&**it, Kind::Issue).next();
                (owner.unwrap_or(it.spec.issue_ref.name.as_str()), false, None)
            }
            Object::AuditEvent(it) => ("", false, events::time(it)),
            _ => return None,
        };
        let incident = incident.to_owned();
        Some(Self {
            incident,
            is_open,
            time,
        })
    }

    /// Returns the outline of an object that is too large to be read. Such an Issue can be open.
    pub fn of_unreadable(address: &Address) -> Option<Self> {
        (address.kind == Kind::Issue).then(|| Self {
            incident: address.name.clone(),
            is_open: true,
            time: None,
        })
    }
}
