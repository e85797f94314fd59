//! Brings the stored incidents up to date with the findings of one diagnosis.

use super::slow_writes::{MAX_WAIT, RunningWrite, SlowWrites, new_subject};
use crate::{
    Name,
    retention::is_name_used,
    runtime::{Isolation, MemoryStore},
};
use futures_util::{StreamExt as _, stream::FuturesUnordered};
use jiff::Timestamp;
use opsdeck_api::incident::{IncidentEnding, NUMBER_LABEL};
use opsdeck_diagnosis::{Recoveries, shares};
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    fixes,
    incidents::{
        evidence::observation::{Observation, StoredIncidents},
        lifecycle::{IncidentTracker, IncidentWrite, recovery, write_outage},
        record::{ignored, limits::needs_manual_resolution},
    },
};
use opsdeck_resources::{AIInsight, Address, Issue, Kind, RemediationPlan, Typed as _, Verb};
use opsdeck_store::{
    catalog::{Catalog, Snapshot},
    fixes::of_incident,
    source::WriteError,
    writer::Writer,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};
use tokio::time::sleep;

/// A new incident needs six writes: the Issue, its impact, its status, its changes, the AIInsight
/// and its status.
const MAX_WRITE_ROUNDS: usize = 9;
const PARALLEL_WRITES: usize = 8;
/// Each write of an incident waits for one round, which a storm elsewhere must not make long.
const MAX_WRITES_PER_ROUND: usize = 200;
/// Without a response in this many namespaces, the store is down. A webhook can fail a few.
const MAX_STALLED_NAMESPACES: usize = 4;

/// Writes until all incidents are up to date. An incident that cannot be written does not stop the
/// others: its error is returned at the end.
pub async fn write_incidents(
    tracker: &mut IncidentTracker,
    observation: Observation<'_>,
    catalog: &Catalog,
    writer: &Writer,
) -> Result<(), WriteError> {
    let mut slow = SlowWrites::default();
    let next = |snapshot: &Snapshot| next_writes(tracker, observation, snapshot, snapshot.objects::<Issue>().collect());
    let result = write_until_done(next, observation.time, catalog, writer, &mut slow).await;
    tracker.refused = slow.take_refused();
    result
}

/// Writes the urgent incidents to memory, while the cluster takes no writes.
pub(super) async fn write_urgent(
    mut next: impl FnMut(&Snapshot) -> Vec<IncidentWrite> + Send,
    observation: Observation<'_>,
    store: &MemoryStore,
) {
    let urgent = |snapshot: &Snapshot| {
        let stored = |write: &IncidentWrite| snapshot.object::<Issue>(&write.address()).map(|issue| &**issue);
        let mut writes = next(snapshot);
        writes.retain(|write| write_outage::is_urgent(write, stored(write), observation.diagnosis, store.outage));
        writes
    };
    let (writer, mut slow) = (Writer::new(store.source.clone()), SlowWrites::default());
    if let Err(error) = write_until_done(urgent, observation.time, &store.catalog, &writer, &mut slow).await {
        tracing::warn!(%error, "cannot keep an incident in memory");
    }
}

/// Tells in each ignored Issue why it is ignored.
pub(super) async fn explain_ignored(now: Timestamp, catalog: &Catalog, writer: &Writer, slow: &mut SlowWrites) {
    let next = |snapshot: &Snapshot| {
        let rows = snapshot.table::<Issue>().iter();
        let changes = rows.filter_map(|row| ignored::explain(&row.object, snapshot.own_namespace()));
        changes.take(PARALLEL_WRITES).map(IncidentWrite::Update).collect()
    };
    if let Err(error) = write_until_done(next, now, catalog, writer, slow).await {
        tracing::debug!(%error, "failed to annotate an ignored Issue");
    }
}

/// Writes what `next` returns for the catalog, until only slow writes remain.
pub(super) async fn write_until_done(
    mut next: impl FnMut(&Snapshot) -> Vec<IncidentWrite> + Send,
    now: Timestamp,
    catalog: &Catalog,
    writer: &Writer,
    slow: &mut SlowWrites,
) -> Result<(), WriteError> {
    write_rounds(&mut next, now, catalog, writer, slow).await
}

/// Takes a trait object, so that this long function is compiled once.
async fn write_rounds(
    next: &mut (dyn FnMut(&Snapshot) -> Vec<IncidentWrite> + Send),
    now: Timestamp,
    catalog: &Catalog,
    writer: &Writer,
    slow: &mut SlowWrites,
) -> Result<(), WriteError> {
    slow.update();
    let (mut attempts, mut stalled) = (BTreeMap::<Address, usize>::new(), BTreeSet::new());
    let (mut rounds, mut first_error) = (0, None);
    while rounds < MAX_WRITE_ROUNDS {
        let mut changes = Vec::from_iter(next(&catalog.snapshot()).into_iter().map(|it| (it.address(), it)));
        if let Some(error) = changes.iter().find_map(|(at, _)| slow.failure(at)) {
            first_error.get_or_insert(WriteError::Unavailable(error.into()));
        }
        // Retries would otherwise take the whole share of their namespace.
        changes.sort_by_key(|(at, _)| slow.failure(at).is_some());
        changes.retain(|(at, it)| {
            !slow.blocks(at, it) && !stalled.contains(&at.namespace) && attempts.get(at) < Some(&MAX_WRITE_ROUNDS)
        });
        if changes.is_empty() {
            break;
        }
        let later = shares::remove_excess(&mut changes, MAX_WRITES_PER_ROUND, |(at, _)| (&at.namespace, 1));
        rounds += usize::from(later.is_empty());
        let (mut waiting, mut running) = (changes.into_iter(), FuturesUnordered::new());
        let mut addresses = BTreeMap::new();
        loop {
            while running.len() < PARALLEL_WRITES
                && let Some((address, change)) =
                    waiting.find(|(at, it)| !slow.blocks(at, it) && !stalled.contains(&at.namespace))
            {
                *attempts.entry(address.clone()).or_default() += 1;
                let subject = new_subject(&change).cloned();
                let write = write(catalog, writer.clone(), change, now);
                if slow.expects_failure(&address) && slow.has_room() {
                    slow.add([(address, subject)], [write]);
                } else {
                    addresses.insert(address, subject);
                    running.push(write);
                }
            }
            let ended = tokio::select! {
                biased;
                ended = running.next() => ended,
                () = sleep(MAX_WAIT), if slow.has_room() => {
                    slow.add(mem::take(&mut addresses), mem::take(&mut running));
                    continue;
                }
            };
            let Some((address, result)) = ended else {
                break;
            };
            addresses.remove(&address);
            match result {
                // Somebody else has changed the object. The next step starts from its new state.
                Ok(()) | Err(WriteError::Conflict(..) | WriteError::Exists(_) | WriteError::NotFound(_)) => {}
                Err(error) if error.is_outage() => {
                    stalled.insert(address.namespace);
                    if stalled.len() == MAX_STALLED_NAMESPACES {
                        return Err(error);
                    }
                    first_error = Some(error);
                }
                Err(error) => {
                    slow.note_error(&address, &error);
                    attempts.insert(address, MAX_WRITE_ROUNDS);
                    first_error.get_or_insert(error);
                }
            }
        }
    }
    first_error.map_or(Ok(()), Err)
}

/// Leaves out the Issues on which the decision panics. Their problems get new incidents.
pub(super) fn next_isolated_writes(
    tracker: &mut IncidentTracker,
    observation: Observation<'_>,
    snapshot: &Snapshot,
    isolation: &Isolation,
) -> Vec<IncidentWrite> {
    let decision = |issues: &[&Issue]| {
        let mut tracker = tracker.clone();
        (
            next_writes(&mut tracker, observation, snapshot, issues.to_vec()),
            tracker,
        )
    };
    let writes;
    (writes, *tracker) = isolation.decide_all(snapshot.objects::<Issue>().collect(), |issue| issue.address(), decision);
    writes
}

/// Returns the affected workloads of the stored incidents, from which a new process continues.
pub fn stored_recoveries(snapshot: &Snapshot) -> Recoveries {
    let with_insight = |issue| Some((issue, snapshot.insight_of(issue)?));
    let issues = snapshot.believed_issues().filter_map(with_insight);
    recovery::restore(issues, snapshot.own_namespace())
}

fn next_writes<'a>(
    tracker: &mut IncidentTracker,
    observation: Observation<'_>,
    snapshot: &'a Snapshot,
    mut issues: Vec<&'a Issue>,
) -> Vec<IncidentWrite> {
    // An Issue that can be neither reopened nor raised must not stop the page, so a new one opens.
    if !tracker.refused.is_empty() {
        issues.retain(|it| {
            !tracker.refused.contains(&it.address()) || !write_outage::hides_page(it, observation.diagnosis)
        });
    }
    let is_taken = |at: &Address| {
        snapshot.metadata(at).is_some() || snapshot.get::<Issue>(snapshot.own_namespace(), &at.name).is_some()
    };
    let stored = StoredIncidents {
        issues,
        own_namespace: snapshot.own_namespace(),
        insight_at: &|at: &Address| snapshot.get::<AIInsight>(&at.namespace, &at.name),
        is_name_used: &|at: &Address| is_taken(at) || is_name_used(snapshot, at, observation.time),
    };
    let mut writes = tracker.next_writes(observation, &stored);
    // The proof of a fix decides whether its incident is resolved.
    writes.retain(|write| match write {
        IncidentWrite::Resolution(issue, ending, _) => {
            let awaits_person =
                *ending != IncidentEnding::Superseded && needs_manual_resolution(issue, snapshot.aiops());
            let plans = of_incident::<RemediationPlan>(snapshot, issue.namespace(), issue.name());
            !plans.into_iter().any(fixes::is_in_progress) && !awaits_person
        }
        _ => true,
    });
    writes
}

fn write(catalog: &Catalog, writer: Writer, mut write: IncidentWrite, now: Timestamp) -> RunningWrite {
    let (address, by) = (write.address(), Author::Controller(Name::Incidents.as_str()));
    let (own_namespace, mut is_new) = (catalog.snapshot().own_namespace().to_owned(), false);
    if let IncidentWrite::Update(change) = &mut write
        && let (Kind::Issue, Verb::Create(manifest)) = (address.kind, &mut change.verb)
    {
        manifest["metadata"]["labels"][NUMBER_LABEL] = catalog.next_incident_number(now).into();
        is_new = true;
    }
    Box::pin(async move {
        let result = match write {
            IncidentWrite::Update(change) if is_new => writer.open_incident(change, &own_namespace).await.map(drop),
            IncidentWrite::Update(change) => writer.write(change).await.map(drop),
            IncidentWrite::Resolution(issue, _, plan) => writer
                .apply(issue, by, AuditAction::IssueResolved, plan, now)
                .await
                .map(drop),
            IncidentWrite::Transition(issue, action, plan) => {
                writer.apply(issue, by, action, plan, now).await.map(drop)
            }
        };
        (address, result)
    })
}
