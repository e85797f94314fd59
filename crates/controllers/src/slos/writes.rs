//! Stores the result of a measurement: first the status, then the incidents that follow from it.

use crate::{Name, runtime::Context};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::incident::UNRESOLVED;
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    incidents::record::origin::SLO_CAUSE,
    monitoring::slo::{
        incidents,
        plan::{Failure, Measurement},
        status,
    },
    storage::{imported, object::replace},
};
use opsdeck_resources::{Issue, ServiceLevelObjective, Typed as _};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    source::WriteError,
};
use std::sync::Arc;

/// A little less than a minute, so that a measurement per minute is always stored.
const MIN_WRITE_INTERVAL: SignedDuration = SignedDuration::from_secs(55);
/// One step creates an Issue, and the next one completes it.
const STEPS_PER_INCIDENT: usize = 2;

pub(super) async fn store(
    context: &Context,
    objective: &ServiceLevelObjective,
    result: &Result<Measurement, Failure>,
    written_at: &mut Option<Timestamp>,
) -> Result<(), WriteError> {
    let (old, now) = (objective.status.as_ref(), context.now());
    let new = status::after(objective, result, now);
    let is_due = written_at.is_none_or(|at| now.duration_since(at) >= MIN_WRITE_INTERVAL)
        || old.is_none_or(|old| status::differs_materially(old, &new));
    if let Some(change) = replace(objective, old, &new).filter(|_| is_due) {
        context.writer.write(change).await?;
        *written_at = Some(now);
    }
    let mut objective = objective.clone();
    objective.status = Some(new);
    if let Ok(measurement) = result {
        open_incidents(context, &objective, measurement).await?;
    }
    let is_decided = |issue: &Arc<Issue>| match result {
        Ok(measurement) => measurement.decides(incidents::alert_of(issue)),
        Err(failure) => *failure == Failure::Disabled,
    };
    let mut issues = incidents_of(&objective, &context.catalog.snapshot());
    issues.retain(is_decided);
    for issue in issues {
        resolve(context, issue, Some(&objective)).await?;
    }
    Ok(())
}

pub(super) async fn resolve_orphans(context: &Context, snapshot: &Snapshot) -> Result<(), WriteError> {
    let open = Selection::default()
        .filter("cause", [SLO_CAUSE])
        .filter("state", UNRESOLVED);
    let issues: Vec<_> = snapshot.table::<Issue>().matching(&open).collect();
    for row in issues {
        let objective = incidents::objective_of(&row.object);
        let is_orphan = objective.is_some_and(|(address, _)| snapshot.metadata(&address).is_none());
        if is_orphan && !imported::is_recent(&row.object, context.now()) {
            resolve(context, row.object.clone(), None).await?;
        }
    }
    Ok(())
}

async fn open_incidents(
    context: &Context,
    objective: &ServiceLevelObjective,
    measurement: &Measurement,
) -> Result<(), WriteError> {
    for alert in incidents::leading_alerts(objective, measurement) {
        for _ in 0..STEPS_PER_INCIDENT {
            let (issues, now) = (incidents_of(objective, &context.catalog.snapshot()), context.now());
            let issues: Vec<_> = issues.iter().map(|issue| &**issue).collect();
            let changes = incidents::open(objective, alert, measurement, &issues, now);
            context.write_new_incident(changes).await?;
        }
    }
    Ok(())
}

async fn resolve(
    context: &Context,
    issue: Arc<Issue>,
    objective: Option<&ServiceLevelObjective>,
) -> Result<(), WriteError> {
    let (by, now) = (Author::Controller(Name::Slos.as_str()), context.now());
    if let Some(plan) = incidents::resolve(&issue, objective, now) {
        (context.writer.apply(issue, by, AuditAction::IssueResolved, plan, now)).await?;
    }
    Ok(())
}

/// The incidents of the ChatCLI operator have no cause, and older ones of Opsdeck can be about
/// another resource.
fn incidents_of(objective: &ServiceLevelObjective, snapshot: &Snapshot) -> Vec<Arc<Issue>> {
    let of_namespace = || Selection::default().filter("namespace", [objective.namespace()]);
    let own = of_namespace().filter("cause", [SLO_CAUSE]);
    let others = of_namespace().filter("resource", [incidents::resource(objective).name]);
    let table = snapshot.table::<Issue>();
    let rows = table.matching(&own).chain(table.matching(&others));
    let mut issues: Vec<_> = (rows.map(|row| &row.object))
        .filter(|issue| incidents::belongs_to(issue, objective))
        .cloned()
        .collect();
    issues.sort_by(|a, b| a.name().cmp(b.name()));
    issues.dedup_by(|a, b| a.name() == b.name());
    issues
}
