//! Queues the runs that nobody has requested.

use super::{Investigations, StoredRun, free_address, queued_run, runs};
use crate::{
    Name,
    explanations::selection,
    runtime::{Context, Failure},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::investigation::RunEnding;
use opsdeck_domain::{
    access::{
        audit::{AuditAction, Author},
        principal::Principal,
    },
    fixes::Plan,
    investigations::{is_confined, record},
    notifications::view::calls_for_person,
    storage::{cipher::Cipher, imported, object::MANAGER},
};
use opsdeck_resources::{AIInsight, Address, Issue, Typed as _};
use opsdeck_store::{catalog::Snapshot, source::BoxError};

/// The model should see the evidence and the fix of the rules, but some incidents get neither.
const RULES_TIMEOUT: SignedDuration = SignedDuration::from_secs(10);

impl Investigations {
    /// Returns the incidents that need an automatic run now, most severe first.
    pub(super) fn due_incidents(&self, snapshot: &Snapshot, cipher: &Cipher, now: Timestamp) -> Vec<Address> {
        let plans = self.fixes.plans(snapshot);
        let waiting: Vec<_> = plans.iter().filter(|plan| plan.record.is_waiting()).collect();
        let mut issues = selection::candidates(snapshot, now);
        issues.retain(|issue| is_due(issue, &waiting, snapshot, now) && lacks_run(&runs(issue, snapshot, cipher)));
        issues.into_iter().map(|issue| issue.address()).collect()
    }

    /// Stores a queued run. A new leader and a person's request choose the same place, and the
    /// write is conditional, so the incident gets only one run.
    pub(super) async fn queue_automatic_run(
        &self,
        context: &Context,
        incident: &Address,
        cipher: &Cipher,
    ) -> Result<(), Failure> {
        let (snapshot, now) = (context.catalog.snapshot(), context.now());
        let Some(issue) = snapshot.object::<Issue>(incident) else {
            return Ok(());
        };
        let (Some(address), true) = (
            free_address(issue, &snapshot),
            lacks_run(&runs(issue, &snapshot, cipher)),
        ) else {
            return Ok(());
        };
        let mut run = queued_run(issue, &self.explainer, Principal::key(MANAGER), &snapshot, now);
        (run.only_reads, run.is_automatic) = (true, true);
        context
            .writer
            .write_idempotent(record::create(address.clone(), issue, &run.model))
            .await?;
        let object = context.catalog.snapshot().object::<AIInsight>(&address).cloned();
        if let Some(object) = object.filter(|object| !record::is_taken(object)) {
            let write = record::write(&object, &run, cipher).map_err(BoxError::from)?;
            let by = Author::Controller(Name::Investigations.as_str());
            context
                .writer
                .apply(object, by, AuditAction::InvestigationStarted, write, now)
                .await?;
        }
        Ok(())
    }
}

fn is_due(issue: &Issue, waiting: &[&Plan], snapshot: &Snapshot, now: Timestamp) -> bool {
    if !is_confined(issue) || imported::is_copy(issue) {
        return false;
    }
    let is_own =
        |plan: &&Plan| plan.record.incident.name == issue.name() && plan.object.namespace() == issue.namespace();
    let fixes: Vec<_> = waiting.iter().copied().filter(is_own).collect();
    let has_remark = fixes.iter().any(|plan| plan.record.remarks.has_unfolded());
    let is_described = !fixes.is_empty() && snapshot.insight_of(issue).is_some();
    (has_remark || calls_for_person(issue, snapshot.silences(), now))
        && (is_described || now.duration_since(issue.created_or_zero()) >= RULES_TIMEOUT)
        && !selection::awaits_fix(issue, snapshot)
}

/// A relapse gets a second run only if the recovery has cut the first one short.
fn lacks_run(runs: &[StoredRun]) -> bool {
    match runs {
        [] => true,
        [StoredRun { run, .. }] => {
            run.finding.is_none() && run.end.as_ref().is_some_and(|end| end.ending == RunEnding::Resolved)
        }
        _ => false,
    }
}
