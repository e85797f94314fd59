//! Measures the room that the stored objects and the journal have left.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::retention::Room;
use opsdeck_cluster::journal::Journal;
use opsdeck_domain::maintenance::retention::{
    Periods,
    forecast::{Fill, Stock, change_room, object_room},
    usage::{estimate, object_bytes},
};
use opsdeck_resources::{AIInsight, Anomaly, ApprovalRequest, AuditEvent, Issue, PostMortem, RemediationPlan, Typed};
use opsdeck_store::catalog::{Indexed, MIN_OBJECT_BYTES, Snapshot};
use serde::Serialize;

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
    // The objects of the embedded store and of Opsdeck's namespace claim no room, but need memory.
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

fn stock<K: Indexed + Serialize>(snapshot: &Snapshot, kept_for: Option<SignedDuration>) -> Stock {
    let usage = estimate(snapshot.table::<K>().len(), snapshot.objects::<K>());
    let bytes = object_bytes(usage).max(MIN_OBJECT_BYTES as u64);
    let times = snapshot.objects::<K>().filter_map(Typed::created);
    Stock {
        items: times.map(|time| (time, bytes)).collect(),
        kept_for,
    }
}
