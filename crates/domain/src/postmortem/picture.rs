//! The path and the graph that a post-mortem keeps, because it outlasts its incident.

use super::content::Facts;
use crate::{
    fixes::earlier::certainty_after,
    incidents::{
        evidence::redaction,
        record::{incident::Incident, origin},
    },
    storage::{
        stored::{RecordKind, keys},
        wire,
    },
};
use opsdeck_api::{
    access::Scope,
    diagnosis::{IncidentChange, IncidentDiagnosis},
    incident::IncidentItem,
    postmortem::IncidentPicture,
};
use opsdeck_resources::{Typed as _, moment};

pub const RECORD: RecordKind<IncidentPicture> = RecordKind::new(keys::PICTURE, 1, 64_000);

/// Leaves out other namespaces, because every reader of the post-mortem gets the picture.
pub(super) fn of(facts: &Facts<'_>) -> Option<IncidentPicture> {
    let issue = facts.sources.issue;
    let report = redaction::report(
        issue,
        facts.sources.report,
        &Scope::Namespaces(vec![issue.namespace().into()]),
    );
    Some(IncidentPicture {
        incident: IncidentItem {
            cause: origin::cause(issue)?.into(),
            resource: wire::resource(&issue.spec.resource),
            description: issue.spec.description.clone(),
            status: Incident::of(issue, issue.created_or_zero()).status([]),
            ..IncidentItem::default()
        },
        diagnosis: IncidentDiagnosis {
            changes: report
                .changes
                .into_iter()
                .filter(IncidentChange::is_suspect)
                .take(1)
                .collect(),
            cause: report.cause,
            certainty: certainty_after(facts.proven_fix().as_ref(), report.certainty),
            confidence: report.confidence,
            affected_count: report.affected_count,
            affected_elsewhere: report.affected_elsewhere,
            path: report.path,
            graph: report.graph,
            ..IncidentDiagnosis::default()
        },
        fix_times: Vec::from_iter(
            facts
                .applied_plans()
                .filter_map(|it| it.1.started_at.map(moment::format)),
        ),
    })
}
