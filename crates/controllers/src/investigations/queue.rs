//! Lets the queued runs start as far as the budget allows. The queue consists of the stored runs,
//! so a new leader has it, too.

use super::{Investigations, StoredRun, run_budget};
use crate::{
    explanations::selection::awaits_fix,
    runtime::{Context, Failure, incident_address},
};
use opsdeck_domain::{
    incidents::{
        explanations::budget::{Account, DailyUsage, Wait},
        record::status::is_open,
    },
    investigations::record,
    storage::{cipher::Cipher, object::conditional},
};
use opsdeck_resources::{AIInsight, Issue, Severity, Typed as _};
use opsdeck_store::{catalog::Snapshot, source::BoxError};
use std::collections::{BTreeMap, BTreeSet};

/// A run of an open incident that has not ended.
struct OpenRun {
    /// The name under which the budget holds its tokens.
    id: String,
    stored: StoredRun,
    account: Account,
    severity: Severity,
    awaits_fix: bool,
}

impl Investigations {
    /// Starts the next runs, and stores why the others wait. Returns whether any run was open.
    pub(super) async fn advance_queue(&self, context: &Context, cipher: &Cipher) -> Result<bool, Failure> {
        let (store, now) = (&self.explainer.budget, context.now());
        let runs = open_runs(&context.catalog.snapshot(), cipher);
        let (mut queued, started): (Vec<_>, Vec<_>) = runs.into_iter().partition(|run| run.stored.run.queued.is_some());
        let ids: BTreeSet<_> = started.iter().map(|run| run.id.clone()).collect();
        if queued.is_empty() && store.last_read().holds_only_for(&ids) {
            return Ok(!started.is_empty());
        }
        store.update(|usage| usage.hold_only_for(&ids)).await?;
        let (budget, usage) = (run_budget(&self.explainer), store.last_read());
        // A tenant chooses its severities, so among equals the namespace with less usage is first.
        queued.sort_by_key(|open| {
            let (run, used) = (&open.stored.run, usage.used_by_namespace(&open.account, now));
            (open.severity.clone(), run.is_automatic, used, run.started_at)
        });
        let mut working: BTreeMap<_, _> = started
            .into_iter()
            .filter(|run| !run.awaits_fix)
            .map(|run| (run.id, run.account))
            .collect();
        let mut result = Ok(true);
        for run in queued {
            let admit = |usage: &mut DailyUsage| usage.admit(&run.id, &run.account, &working, budget, now).err();
            // The copy saves a request for each run that has to wait.
            let wait = match admit(&mut store.last_read()) {
                None => store.update(admit).await?,
                wait => wait,
            };
            if let Err(failure) = set_wait(context, &run.stored, wait, cipher).await {
                // A namespace that refuses writes must not hold back the others.
                store.update(|usage| usage.release(&run.id)).await?;
                result = Err(failure);
            } else if wait.is_none() {
                working.insert(run.id, run.account);
            }
        }
        result
    }
}

fn open_runs(snapshot: &Snapshot, cipher: &Cipher) -> Vec<OpenRun> {
    let open_incident = |namespace: &str, name: &str| {
        snapshot
            .object::<Issue>(&incident_address(namespace, name))
            .filter(|issue| is_open(issue))
    };
    let read = |object: &AIInsight| {
        // An edit of the spec ends the run, so the spec names the incident of an open one.
        let issue = open_incident(object.namespace(), &object.spec.issue_ref.name)?;
        let stored = StoredRun::read(snapshot.object(&object.address())?, cipher)?;
        stored.run.end.is_none().then(|| OpenRun {
            id: object.address().to_string(),
            account: Account::new(issue, stored.run.is_automatic),
            severity: issue.spec.severity.clone(),
            awaits_fix: stored.run.awaits_own_fix() || awaits_fix(issue, snapshot),
            stored,
        })
    };
    snapshot
        .objects::<AIInsight>()
        .filter(|object| record::is_taken(object))
        .filter_map(read)
        .collect()
}

async fn set_wait(context: &Context, stored: &StoredRun, wait: Option<Wait>, cipher: &Cipher) -> Result<(), Failure> {
    let mut run = stored.run.clone();
    match wait {
        _ if wait == run.queued => return Ok(()),
        Some(_) => run.queued = wait,
        None => run.leave_queue(context.now()),
    }
    let write = record::write(&stored.object, &run, cipher).map_err(BoxError::from)?;
    context.writer.write(conditional(&*stored.object, write.verb)).await?;
    Ok(())
}
