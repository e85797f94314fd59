//! Writes a post-mortem when a repaired or a critical incident has ended.

use crate::{
    Name,
    runtime::{self, ChangeFeed, Context, Controller, Problem, Run},
};
use jiff::Timestamp;
use opsdeck_domain::{
    audit::Author,
    incidents::report::insight_name,
    postmortem::{
        content::Facts,
        writing::{self, PostMortemWrite},
    },
};
use opsdeck_resources::{AIInsight, Address, Issue, Kind, PostMortem, RemediationPlan, Typed as _};
use opsdeck_store::{
    catalog::{Selection, Snapshot},
    source::{SyncState, WriteError},
};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::sleep;

/// One round covers the changes of this time.
const PAUSE: Duration = Duration::from_millis(250);
const RETRY_DELAY: Duration = Duration::from_secs(10);
const INPUTS: [Kind; 3] = [Kind::Issue, Kind::RemediationPlan, Kind::PostMortem];
/// A post-mortem needs three writes: the object, its content, and the note on the incident.
const MAX_WRITES: usize = 3;

const NOT_WRITTEN: &str = "Some post-mortems cannot be stored. `opsdeck rbac` prints the permissions that \
    Opsdeck needs, and the log of the server has the reason.";

/// The controller `postmortems`.
#[derive(Debug)]
pub(crate) struct PostMortems {
    /// The start of this replica, or the last time at which the ChatCLI operator did this work.
    responsible_since: Timestamp,
}

impl Controller for PostMortems {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move {
            let catalog = context.catalog.clone();
            let mut revisions = catalog.subscribe();
            let mut feed = None;
            let input_revisions = || INPUTS.map(|kind| catalog.snapshot().revision_of(kind));
            loop {
                let seen = input_revisions();
                let failure = self.reconcile(context, &mut feed).await.err();
                let pause = if failure.is_some() { RETRY_DELAY } else { PAUSE };
                context.report(failure.map(|error| Problem {
                    message: NOT_WRITTEN,
                    detail: error.to_string(),
                }));
                sleep(pause).await;
                tokio::select! {
                    _ = revisions.wait_for(|_| input_revisions() != seen) => {}
                    () = context.permission_changed() => {}
                    () = sleep(RETRY_DELAY) => {}
                }
            }
        })
    }
}

impl PostMortems {
    pub(crate) fn new(now: Timestamp) -> Self {
        // Stored times have whole seconds.
        let responsible_since = Timestamp::from_second(now.as_second()).unwrap_or(now);
        Self { responsible_since }
    }

    /// An incident whose post-mortem cannot be written does not stop the others.
    ///
    /// `feed` is kept only after a complete round. Without it, a round reads all incidents.
    async fn reconcile(&mut self, context: &Context, feed: &mut Option<ChangeFeed>) -> Result<(), WriteError> {
        let mut changes = feed.take().unwrap_or_else(|| ChangeFeed::new(context.catalog.clone()));
        if context.is_paused() {
            self.responsible_since = context.now();
        }
        if !context.may_write()
            || INPUTS
                .iter()
                .any(|kind| context.sync_state(*kind) != SyncState::Current)
        {
            return Ok(());
        }
        let (snapshot, changed) = changes.read().await;
        let since = self.since(&snapshot);
        let mut ended: Vec<_> = match changed {
            Some(changed) => changed.iter().filter_map(|at| incident_of(at, &snapshot)).collect(),
            None => snapshot.table::<Issue>().iter().map(|row| &*row.object).collect(),
        };
        let mut seen = BTreeSet::new();
        ended.retain(|issue| snapshot.believes(issue));
        ended.retain(|issue| writing::resolved_at(issue) >= Some(since) && seen.insert(issue.address()));
        let mut result = Ok(());
        for issue in ended {
            match context
                .isolation
                .run(&issue.address(), write_postmortem(context, issue, since))
                .await
            {
                Err(error) if error.is_outage() => return Err(error),
                // The update of the catalog starts the next round.
                Err(WriteError::Conflict(..) | WriteError::Exists(_) | WriteError::NotFound(_)) => {}
                other => result = result.and(other),
            }
        }
        *feed = result.is_ok().then_some(changes);
        result
    }

    /// Returns the time from which ended incidents get a post-mortem. It goes back to the incident
    /// of the last written one, so that a restart misses none and an upgrade adds no old ones.
    fn since(&self, snapshot: &Snapshot) -> Timestamp {
        let mut newest_first = snapshot.table::<PostMortem>().iter().map(|row| &*row.object);
        let last = newest_first.find(|postmortem| writing::is_own(postmortem));
        let issue = last.and_then(|last| {
            snapshot
                .table::<Issue>()
                .get(last.namespace(), &last.spec.issue_ref.name)
        });
        // The post-mortem outlasts its incident.
        let resolved_at = issue.map_or(last.and_then(PostMortem::created), |row| {
            writing::resolved_at(&row.object)
        });
        resolved_at.map_or(self.responsible_since, |at| at.min(self.responsible_since))
    }
}

/// Returns the incident that one of the [`INPUTS`] belongs to.
fn incident_of<'a>(object: &Address, snapshot: &'a Snapshot) -> Option<&'a Issue> {
    let name = runtime::incident_of(object, snapshot).filter(|_| INPUTS.contains(&object.kind))?;
    Some(&snapshot.table::<Issue>().get(&object.namespace, name)?.object)
}

async fn write_postmortem(context: &Context, issue: &Issue, since: Timestamp) -> Result<(), WriteError> {
    let namespace = issue.namespace();
    let of_incident = Selection::default()
        .filter("namespace", [namespace])
        .filter("issue", [issue.name()]);
    for _ in 0..MAX_WRITES {
        let (snapshot, now) = (context.catalog.snapshot(), context.now());
        let plans = snapshot.table::<RemediationPlan>().matching(&of_incident);
        let mut plans: Vec<_> = plans.map(|row| &*row.object).collect();
        plans.reverse();
        let insight = snapshot.table::<AIInsight>().get(namespace, &insight_name(issue));
        let facts = Facts {
            issue,
            insight: insight.map(|row| &*row.object),
            plans,
        };
        let stored = snapshot.table::<PostMortem>().matching(&of_incident).next();
        let stored = stored.map(|row| row.object.clone());
        match (writing::next_write(&facts, stored.as_deref(), since, now), stored) {
            (Some(PostMortemWrite::Plain(change)), _) => {
                let is_last = change.address.kind == Kind::Issue;
                context.writer.write(change).await?;
                if is_last {
                    break;
                }
            }
            (Some(PostMortemWrite::Content(action, write)), Some(stored)) => {
                let by = Author::Controller(Name::PostMortems.as_str());
                context.writer.apply(stored, by, action, write, now).await?;
            }
            _ => break,
        }
    }
    Ok(())
}
