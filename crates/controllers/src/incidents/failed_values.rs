//! Hands the results of proven fixes to the journal. Every replica does so for its own.

use jiff::Timestamp;
use opsdeck_cluster::journal::Journal;
use opsdeck_diagnosis::Cluster;
use opsdeck_domain::fixes::failed_values::lesson;
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::{catalog::Snapshot, fixes::FixStore};

pub(super) fn remember(journal: &Journal, fixes: &FixStore, snapshot: &Snapshot, cluster: &Cluster, now: Timestamp) {
    for plan in fixes.plans(snapshot).iter() {
        let issue = snapshot.get::<Issue>(plan.object.namespace(), &plan.record.incident.name);
        if let Some(lesson) = issue.and_then(|issue| lesson(plan, issue, cluster, now)) {
            journal.add_failed_value(&lesson.object, &lesson.uid, lesson.value);
        }
    }
}
