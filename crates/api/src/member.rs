//! The workloads of a shared incident.

use crate::{
    ListMeta, Phrase, ResourceRef,
    diagnosis::{IncidentChange, ReplicaCount},
    fix::Fix,
    incident::IncidentItem,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Starts the name of one namespace's share of an incident. No Kubernetes object can have it.
pub const SHARE_PREFIX: &str = "shared_";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct IncidentMembers {
    pub metadata: ListMeta,
    /// Failing workloads come first, and among them those with a fix that can be selected in bulk.
    pub items: Vec<IncidentMember>,
    /// The number of workloads that have not recovered, on all pages.
    pub down: usize,
    /// The number of fixes that wait for approval, on all pages.
    pub waiting: usize,
    /// The number of different owners, on all pages.
    pub owners: usize,
}

/// A workload that fails, or has failed, because of the problem of an incident.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentMember {
    pub resource: ResourceRef,
    pub owner: Option<String>,
    /// The severity of its own failure.
    pub severity: String,
    /// The start of its latest failure.
    #[schema(format = DateTime)]
    pub since: String,
    #[schema(format = DateTime)]
    pub recovered_at: Option<String>,
    /// The problem of the incident is gone, but the workload still fails for another reason.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_other_problem: bool,
    /// The cause of its own failure, such as `ApplicationCrash`.
    pub cause: Option<String>,
    /// Explains that failure. Only one workload of each namespace has this.
    #[schema(value_type = Option<String>)]
    pub detail: Option<Phrase>,
    /// The log line or the event that shows the failure. Among hundreds of workloads, some lack it.
    pub error: Option<String>,
    /// The host that its own error names, such as `catalog.search.svc`.
    pub calls: Option<String>,
    /// The suspected change of the workload itself.
    pub change: Option<IncidentChange>,
    /// Absent after the incident has ended.
    pub replicas: Option<ReplicaCount>,
    /// Its open fix, or else its latest one.
    pub fix: Option<Fix>,
}

impl IncidentMember {
    pub fn state(&self, incident: &IncidentItem) -> MemberState {
        if self.recovered_at.is_some() {
            MemberState::Recovered
        } else if incident.status.problem_persists {
            MemberState::DownWhenResolved
        } else if incident.is_open() {
            MemberState::Down
        } else {
            MemberState::Unknown
        }
    }
}

/// The state of a member, as the dashboard, the terminal and MCP show it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum MemberState {
    Down,
    Recovered,
    /// The incident is closed, and Opsdeck has not seen its problem end.
    DownWhenResolved,
    /// The incident is closed, and has no record of the workload's recovery.
    Unknown,
}

impl MemberState {
    pub fn label(self) -> &'static str {
        match self {
            Self::Down => "Down",
            Self::Recovered => "Recovered",
            Self::DownWhenResolved => "Down when resolved",
            Self::Unknown => "Unknown",
        }
    }
}

/// The extent of a shared incident.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(default)]
pub struct SharedExtent {
    /// The number of workloads.
    pub count: usize,
    /// The names of the first three.
    pub workloads: Vec<String>,
    /// The namespaces of all workloads, sorted.
    pub namespaces: Vec<String>,
    /// The teams of all workloads, sorted.
    pub owners: Vec<String>,
    /// The log line or the event that shows the failure of the first.
    pub error: String,
}

/// Returns whether an incident is the part of another that concerns one namespace. Such a share is
/// derived, and only callers who cannot see the whole incident have it.
pub fn is_share(incident: &str) -> bool {
    incident.starts_with(SHARE_PREFIX)
}

/// Returns the name and the tag of an image, such as `logship 2.0`, if all changes have set it.
pub fn common_image<'a>(changes: impl IntoIterator<Item = (&'a str, Option<&'a str>)>) -> Option<String> {
    let mut images = changes
        .into_iter()
        .map(|(field, value)| value.filter(|_| field.ends_with(".image")));
    let first = images.next()??;
    let name = first.split('@').next()?.rsplit('/').next()?;
    images.all(|it| it == Some(first)).then(|| name.replace(':', " "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::incident::Stage;

    #[test]
    fn only_open_incident_has_down_members() {
        let (mut member, mut incident) = (IncidentMember::default(), IncidentItem::default());
        assert_eq!(member.state(&incident), MemberState::Down);
        incident.status.stage = Stage::Resolved;
        assert_eq!(member.state(&incident), MemberState::Unknown);
        incident.status.problem_persists = true;
        assert_eq!(member.state(&incident), MemberState::DownWhenResolved);
        member.recovered_at = Some("2026-09-23T12:00:00Z".into());
        assert_eq!(member.state(&incident), MemberState::Recovered);
    }
}
