//! Notes for each namespace what a full journal has lost.

use super::{Journal, state::Records};
use jiff::Timestamp;
use opsdeck_diagnosis::ResourceRef;
use serde::{Deserialize, Serialize};

/// The kind of the record with the gap of a namespace. No object has this kind.
const KIND: &str = "journal gap";

#[derive(Clone, Copy, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub(super) struct Gap {
    /// The time of the last change that is dropped, or may have been missed.
    pub(super) until: Option<Timestamp>,
    /// The time since which an object can lack a record, so that its next change is missed.
    pub(super) untracked_since: Option<Timestamp>,
}

impl Gap {
    pub(super) fn until(time: Option<Timestamp>) -> Self {
        Self {
            until: time,
            untracked_since: None,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn and(self, other: Self) -> Self {
        Self {
            until: self.until.max(other.until),
            untracked_since: self.untracked_since.or(other.untracked_since),
        }
    }
}

pub(super) fn key(namespace: &str) -> ResourceRef {
    ResourceRef::new(KIND, namespace, "")
}

pub(super) fn of(records: &Records, namespace: &str) -> Gap {
    records.get(&key(namespace)).map(|it| it.gap).unwrap_or_default()
}

/// Returns whether the gap of the namespace has grown.
pub(super) fn widen(records: &mut Records, namespace: &str, gap: Gap) -> bool {
    let known = of(records, namespace);
    let wider = known.and(gap);
    if wider != known {
        records.entry(key(namespace)).or_default().gap = wider;
    }
    wider != known
}

impl Journal {
    /// Returns the time until which the selected namespaces can lack changes, because the journal
    /// was full.
    pub fn dropped_until(&self, is_selected: impl Fn(&str) -> bool) -> Option<Timestamp> {
        let state = self.lock();
        let gaps = state.records.range(key("")..).take_while(|(it, _)| it.kind == KIND);
        let selected = gaps.filter(|(it, _)| is_selected(&it.namespace));
        selected.filter_map(|(_, record)| record.gap.until).max()
    }
}
