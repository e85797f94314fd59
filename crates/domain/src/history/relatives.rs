//! Finds the other incidents and the fixes that belong to the story of an incident.

use crate::{
    fixes::parts,
    incidents::record::{impact::Impact, status},
    shares::AnyIncident,
};
use jiff::SignedDuration;
use opsdeck_api::ResourceRef;
use opsdeck_resources::AIInsight;

/// An incident can join its root before the Issue of that root is stored.
const MAX_LEAD: SignedDuration = SignedDuration::from_mins(5);

/// Returns the workloads that an incident has affected.
pub fn workloads<'a>(incident: AnyIncident<'a>, insight: Option<&'a AIInsight>) -> Vec<ResourceRef> {
    let members = incident.members(insight).into_iter();
    let mut workloads: Vec<_> = members.map(|member| member.resource).collect();
    for affected in incident.whole_report(insight).affected {
        if !workloads.contains(&affected) {
            workloads.push(affected);
        }
    }
    workloads
}

/// Returns the candidates that have joined an incident or a share, and not an earlier incident of
/// the same object.
pub fn joined<'a>(root: AnyIncident<'_>, candidates: impl Iterator<Item = AnyIncident<'a>>) -> Vec<AnyIncident<'a>> {
    let id = match root.stored().map(|issue| Impact::of(issue).spread) {
        None => root.subject().name.clone(),
        Some(Some(spread)) => spread.root,
        Some(None) => return Vec::new(),
    };
    let has_joined = |candidate: &AnyIncident<'_>| {
        let Some(issue) = candidate.source_issue() else {
            return false;
        };
        let is_during_root = status::closed_at(issue).is_some_and(|at| {
            root.created().duration_since(at) <= MAX_LEAD && root.closed_at().is_none_or(|end| at <= end)
        });
        is_during_root && Impact::of(issue).merge.is_some_and(|merge| merge.root == id)
    };
    candidates.filter(has_joined).collect()
}

/// Returns the name under which a workload of a shared incident has its fixes.
pub fn part_name(root: AnyIncident<'_>, workload: &ResourceRef) -> String {
    let ResourceRef { kind, namespace, name } = workload;
    parts::name_under(root.uid(), &opsdeck_diagnosis::ResourceRef::new(kind, namespace, name))
}
