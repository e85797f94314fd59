//! The path and the graph that a post-mortem keeps, because it outlasts its incident.

use super::content::Facts;
use crate::{
    fixes::earlier::certainty_after,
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
use opsdeck_resources::moment;

pub const RECORD: RecordKind<IncidentPicture> = RecordKind::new(keys::PICTURE, 1, 64_000);

/// Leaves out other namespaces, because every reader of the post-mortem gets the picture.
pub(super) fn of(facts: &Facts<'_>) -> Option<IncidentPicture> {
    let incident = facts.sources.incident;
    let report = incident.report(
        facts.sources.report,
        &Scope::Namespaces(vec![incident.namespace().into()]),
    );
    Some(IncidentPicture {
        incident: IncidentItem {
            cause: incident.cause()?.into(),
            resource: wire::resource(incident.subject()),
            description: incident.description().clone(),
            status: incident.typed(incident.created()).status([]),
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
