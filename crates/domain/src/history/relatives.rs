//! Finds the other incidents and the fixes that belong to the story of an incident.

use crate::{
    fixes::parts,
    incidents::{
        evidence::report,
        record::{impact::Impact, status},
    },
};
use jiff::SignedDuration;
use opsdeck_api::{ResourceRef, member::is_share};
use opsdeck_resources::{AIInsight, Issue, Typed as _};

/// An incident can join its root before the Issue of that root is stored.
const MAX_LEAD: SignedDuration = SignedDuration::from_mins(5);

/// Returns the workloads that an incident has affected.
pub fn workloads(insight: Option<&AIInsight>) -> Vec<ResourceRef> {
    let report = insight.map(report::stored).unwrap_or_default();
    let mut workloads: Vec<_> = report.members.into_iter().map(|member| member.resource).collect();
    for affected in report.affected {
        if !workloads.contains(&affected) {
            workloads.push(affected);
        }
    }
    workloads
}

/// Returns the candidates that have joined an incident or a share, and not an earlier incident of
/// the same object.
pub fn joined<'a>(root: &Issue, candidates: impl Iterator<Item = &'a Issue>) -> Vec<&'a Issue> {
    let id = match Impact::of(root).spread {
        _ if is_share(root.name()) => root.spec.resource.name.clone(),
        Some(spread) => spread.root,
        None => return Vec::new(),
    };
    let has_joined = |issue: &&Issue| {
        let is_during_root = status::closed_at(issue).is_some_and(|at| {
            root.created_or_zero().duration_since(at) <= MAX_LEAD && status::closed_at(root).is_none_or(|end| at <= end)
        });
        is_during_root && Impact::of(issue).merge.is_some_and(|merge| merge.root == id)
    };
    candidates.filter(has_joined).collect()
}

/// Returns the name under which a workload of a shared incident has its fixes.
pub fn part_name(root: &Issue, workload: &ResourceRef) -> String {
    let ResourceRef { kind, namespace, name } = workload;
    parts::name(root, &opsdeck_diagnosis::ResourceRef::new(kind, namespace, name))
}
