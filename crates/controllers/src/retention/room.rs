//! Measures the room that the stored objects and the journal have left.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::retention::Room;
use opsdeck_cluster::journal::Journal;
use opsdeck_domain::maintenance::retention::{
    Periods,
    forecast::{Fill, Stock, change_room, object_room},
    usage::SAMPLE_SIZE,
};
use opsdeck_resources::{AIInsight, Anomaly, ApprovalRequest, AuditEvent, Issue, PostMortem, RemediationPlan};
use opsdeck_store::catalog::{Indexed, Snapshot};

/// Returns None without a memory limit. The result is about all namespaces.
pub fn of_objects(snapshot: &Snapshot, periods: Periods, now: Timestamp) -> Option<Room> {
    let (claimed, limit) = snapshot.claimed_room()?;
    let stocks = vec![
        stock::<Issue>(snapshot, periods.incidents),
        stock::<RemediationPlan>(snapshot, periods.incidents),
        stock::<ApprovalRequest>(snapshot, periods.incidents),
        stock::<AIInsight>(snapshot, periods.incidents),
        stock::<Anomaly>(snapshot, periods.incidents),
        stock::<AuditEvent>(snapshot, periods.audit_events),
        stock::<PostMortem>(snapshot, None),
    ];
    // Some objects claim no room, such as those of Opsdeck's namespace, but they need memory.
    let estimated: u64 = stocks.iter().flat_map(|it| &it.items).map(|(_, bytes)| bytes).sum();
    let fill = Fill {
        used_bytes: estimated.max(claimed as u64),
        limit_bytes: limit as u64,
        stocks,
    };
    Some(object_room(&fill, periods, now))
}

/// Returns None if no changes are recorded. The result is about all namespaces.
pub fn of_journal(journal: &Journal, now: Timestamp) -> Option<Room> {
    if !journal.is_recording() {
        return None;
    }
    let usage = journal.usage();
    let fill = Fill {
        used_bytes: usage.used_bytes,
        limit_bytes: usage.limit_bytes,
        stocks: vec![Stock {
            items: usage.changes,
            kept_for: Some(usage.kept_for),
        }],
    };
    Some(change_room(&fill, now))
}

fn stock<K: Indexed>(snapshot: &Snapshot, kept_for: Option<SignedDuration>) -> Stock {
    let sample = snapshot.table::<K>().sample(SAMPLE_SIZE);
    let sizes = Vec::from_iter(sample.map(|row| snapshot.memory_of(&K::into_object(row.object.clone()))));
    let bytes = (sizes.iter().sum::<usize>() / sizes.len().max(1)) as u64;
    let rows = snapshot.table::<K>().sample_by_age().into_iter();
    let items = rows.filter_map(|(row, count)| Some((row.object.created()?, bytes * count as u64)));
    Stock {
        items: items.collect(),
        kept_for,
    }
}
