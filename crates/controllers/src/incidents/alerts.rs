//! Adds the facts of the cluster to the incidents that alerts have opened.

use super::{slow_writes::SlowWrites, writes::write_until_done};
use jiff::Timestamp;
use opsdeck_domain::{
    fixes::Observed,
    incidents::lifecycle::{
        IncidentWrite,
        from_alerts::evidence::{AlertEvidence, is_wanted},
    },
};
use opsdeck_resources::{Issue, Kind};
use opsdeck_store::{
    catalog::{Catalog, RowChange, Since, Snapshot},
    source::WriteError,
    writer::Writer,
};

/// Inspects the workloads of alerts and declared incidents once, and writes the results.
pub(crate) async fn inspect_incidents(
    observed: &Observed,
    catalog: &Catalog,
    writer: &Writer,
) -> Result<(), WriteError> {
    let snapshot = catalog.snapshot();
    if !snapshot.believed_issues().any(is_wanted) {
        return Ok(());
    }
    let evidence = AlertEvidence::collect(snapshot.believed_issues(), &observed.cluster, observed.time)
        .sparing_victims(&observed.diagnosis.findings);
    write_evidence(&evidence, observed.time, catalog, writer, &mut SlowWrites::default()).await
}

/// Writes until the changes and the reports of the inspected incidents are up to date.
pub(super) async fn write_evidence(
    evidence: &AlertEvidence,
    now: Timestamp,
    catalog: &Catalog,
    writer: &Writer,
    slow: &mut SlowWrites,
) -> Result<(), WriteError> {
    let next = |snapshot: &Snapshot| {
        let changes = evidence.incidents().filter_map(|at| {
            let issue = snapshot.get::<Issue>(&at.namespace, &at.name)?;
            evidence.of(issue)?.next_write(issue, snapshot.insight_of(issue))
        });
        changes.map(IncidentWrite::Update).collect()
    };
    write_until_done(next, now, catalog, writer, slow).await
}

/// Waits until an alert opens or reopens an incident after the snapshot `before`.
pub(super) async fn new_incident(catalog: &Catalog, before: &Snapshot) {
    let (mut revisions, mut seen) = (catalog.subscribe(), before.revision());
    let is_wanted_in = |snapshot: &Snapshot, change: &RowChange| {
        let issue = snapshot.get::<Issue>(&change.namespace, &change.name);
        change.kind == Kind::Issue && issue.is_some_and(|issue| is_wanted(issue) && snapshot.believes(issue))
    };
    while let Since::Changes(changes) = catalog.changes_since(seen) {
        let snapshot = catalog.snapshot();
        if (changes.iter()).any(|change| is_wanted_in(&snapshot, change) && !is_wanted_in(before, change)) {
            return;
        }
        seen = changes.last().map_or(seen, |change| change.revision);
        // The sender lives as long as the catalog.
        let _ = revisions.changed().await;
    }
}
