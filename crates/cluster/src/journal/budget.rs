//! Decides what a full journal loses.

use super::{
    gaps::{self, Gap},
    record::{Record, note_bytes},
    state::{Records, is_namespace},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::WorkloadKind;
use opsdeck_diagnosis::{ResourceRef, shares::remove_excess};
use std::collections::BTreeSet;

/// Changes of this age can explain a new problem.
const RECENT_TIME: SignedDuration = SignedDuration::from_hours(24);
/// A larger manifest must fit into the share of its namespace.
const MAX_SPARED_BYTES: usize = 16 << 10;

#[derive(Clone, Copy)]
pub(super) struct Budget {
    /// The room that the namespaces share.
    pub(super) shared: usize,
    /// The size of the spared manifests. None if all manifests must fit into the shared room.
    pub(super) spared: Option<usize>,
}

/// The most important comes first.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Rank {
    FailedValue,
    /// A recent change of a workload, or of an object that a healthy workload has used.
    Deploy,
    HealthyState,
    RecentChange,
    Manifest,
    OlderChange,
    /// A deleted object that no workload has used.
    Leftover,
}

/// The changes of a record need its state, so the state comes first.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Content {
    State,
    RecentChanges,
    OlderChanges,
}

/// A part of a record that is kept or lost as a whole. The order of the fields ranks the parts.
#[derive(Eq, Ord, PartialEq, PartialOrd)]
struct Part<'a> {
    rank: Rank,
    record_bytes: usize,
    object: &'a ResourceRef,
    content: Content,
    bytes: usize,
}

impl Budget {
    /// The spared manifests take up to half of `max_bytes`. Further ones come on top: their number
    /// follows the cluster, whose workloads need many times as much memory in the watches.
    pub(super) fn of_memory(records: &Records, max_bytes: usize) -> Self {
        let spared = records.iter().filter(|(object, record)| is_spared(object, record));
        let spared: usize = spared.map(|(_, record)| record.baseline_bytes()).sum();
        Self {
            shared: max_bytes - spared.min(max_bytes / 2),
            spared: Some(spared),
        }
    }

    pub(super) fn total(self) -> usize {
        self.shared + self.spared.unwrap_or(0)
    }

    fn spares(self, object: &ResourceRef, record: &Record) -> bool {
        self.spared.is_some() && is_spared(object, record)
    }
}

fn is_workload(object: &ResourceRef) -> bool {
    object.group.is_empty() && WorkloadKind::is_top_level(&object.kind)
}

/// Returns whether a manifest stays in a full journal. Without the manifest of a workload, its next
/// deploy would go unnoticed. Without that of a namespace, the next tenant could inherit changes.
pub(super) fn is_spared(object: &ResourceRef, record: &Record) -> bool {
    (is_workload(object) || is_namespace(object)) && !record.is_deleted && record.manifest_len() <= MAX_SPARED_BYTES
}

/// Returns the size of the records, without those of gaps, which are never dropped.
pub(super) fn used_bytes(records: &Records) -> usize {
    let counted = records.values().filter(|record| record.gap.is_empty());
    counted.map(Record::bytes).sum()
}

/// Shrinks the records to the budget, and notes the gaps. Returns the namespaces with a wider gap.
pub(super) fn fit(records: &mut Records, budget: Budget, now: Timestamp) -> BTreeSet<String> {
    let mut namespaces = BTreeSet::new();
    if used_bytes(records) <= budget.total() {
        return namespaces;
    }
    for (object, content) in excess(records, budget, now) {
        let Some(record) = records.get_mut(&object) else {
            continue;
        };
        let mut gap = Gap::default();
        match content {
            Content::State if budget.spares(&object, record) => {
                (record.good, record.served, record.failures) = Default::default();
            }
            Content::State => {
                let is_object = !record.is_deleted && record.deploys.is_empty();
                (gap.until, gap.untracked_since) = (record.changed(), is_object.then_some(now));
                records.remove(&object);
            }
            Content::RecentChanges => {
                gap.until = record.changed();
                (record.entries, record.notes) = Default::default();
            }
            Content::OlderChanges => {
                let older = record.entries.extract_if(.., |it| !is_recent(it.change.time, now));
                gap.until = older.map(|entry| entry.time()).max();
                record.notes.retain(|note| is_recent(note.time, now));
            }
        }
        if gaps::widen(records, &object.namespace, gap) {
            namespaces.insert(object.namespace);
        }
    }
    namespaces
}

/// The namespaces first share half of the room for deploys and failed values, so that those do
/// not give way to the idle objects of others. Then they share the remaining room for all the rest.
fn excess(records: &Records, budget: Budget, now: Timestamp) -> Vec<(ResourceRef, Content)> {
    let counted = records.iter().filter(|(_, record)| record.gap.is_empty());
    let mut first = Vec::from_iter(counted.flat_map(|(object, record)| parts(object, record, budget, now)));
    first.retain(|part| part.bytes > 0);
    first.sort_unstable();
    let others = first.split_off(first.partition_point(|part| part.rank <= Rank::Deploy));
    let mut rest = remove_excess(&mut first, budget.shared / 2, |it| (&it.object.namespace, it.bytes));
    rest.extend(others);
    let left = budget.shared - first.iter().map(|part| part.bytes).sum::<usize>();
    let lost = remove_excess(&mut rest, left, |it| (&it.object.namespace, it.bytes));
    lost.into_iter().map(|it| (it.object.clone(), it.content)).collect()
}

fn parts<'a>(object: &'a ResourceRef, record: &Record, budget: Budget, now: Timestamp) -> [Part<'a>; 3] {
    let entries = record.entries.iter().map(|entry| (entry.change.time, entry.bytes()));
    let history = entries.chain(record.notes.iter().map(|note| (note.time, note_bytes(note))));
    let recent: usize = history
        .filter(|(time, _)| is_recent(*time, now))
        .map(|(_, bytes)| bytes)
        .sum();
    let (rank, record_bytes) = (rank(object, record, recent > 0), record.bytes());
    let mut state = record.state_bytes();
    let older = record_bytes - state - recent;
    if budget.spares(object, record) {
        state -= record.baseline_bytes();
    }
    let parts = [
        (Content::State, rank, state),
        (Content::RecentChanges, rank.max(Rank::Deploy), recent),
        (Content::OlderChanges, rank.max(Rank::OlderChange), older),
    ];
    parts.map(|(content, rank, bytes)| Part {
        rank,
        record_bytes,
        object,
        content,
        bytes,
    })
}

fn rank(object: &ResourceRef, record: &Record, has_recent_changes: bool) -> Rank {
    let has_worked = record.good.is_some();
    if record.failures.has_values() {
        Rank::FailedValue
    } else if record.is_deleted && !has_worked {
        Rank::Leftover
    } else if has_recent_changes && (has_worked || is_workload(object)) {
        Rank::Deploy
    } else if has_worked || !record.deploys.is_empty() {
        Rank::HealthyState
    } else if has_recent_changes {
        Rank::RecentChange
    } else {
        Rank::Manifest
    }
}

fn is_recent(time: Option<Timestamp>, now: Timestamp) -> bool {
    time.is_some_and(|time| now.duration_since(time) <= RECENT_TIME)
}
