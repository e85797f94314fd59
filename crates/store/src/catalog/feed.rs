//! Recent changes, for event streams that resume.

use bytes::Bytes;
use opsdeck_api::access::Scope;
use opsdeck_domain::access::visibility::Visibility;
use opsdeck_resources::Kind;
use std::{collections::VecDeque, sync::Arc};

/// Limits the items in a feed. Those of replaced and deleted objects take memory only there.
const MAX_BYTES: usize = 16 << 20;

/// A new, changed or deleted row.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RowChange {
    pub revision: u64,
    pub kind: Kind,
    pub namespace: Arc<str>,
    pub name: Arc<str>,
    /// The new item. `None` if the object was deleted.
    pub item: Option<Bytes>,
}

/// The changes after a revision.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Since {
    /// The changes are no longer available. The client must reload.
    Gap,
    Changes(Vec<RowChange>),
}

/// A change for callers that are limited to namespaces.
#[derive(Debug)]
pub(super) struct RestrictedChange {
    /// Has the redacted item.
    pub(super) change: RowChange,
    /// None if the row is new.
    pub(super) before: Option<Visibility>,
    /// None if the row was deleted.
    pub(super) after: Option<Visibility>,
}

#[derive(Debug)]
pub(super) struct Feed<C> {
    /// Changes with their revision.
    ring: VecDeque<(u64, C)>,
    capacity: usize,
    /// The size of the items in the ring.
    bytes: usize,
    /// Changes up to this revision are incomplete.
    floor: u64,
    revision: u64,
}

impl AsRef<Self> for RowChange {
    fn as_ref(&self) -> &Self {
        self
    }
}

impl AsRef<RowChange> for RestrictedChange {
    fn as_ref(&self) -> &RowChange {
        &self.change
    }
}

impl RowChange {
    pub fn item_bytes(&self) -> usize {
        self.item.as_ref().map_or(0, Bytes::len)
    }
}

// === impl Feed ===

impl<C: AsRef<RowChange>> Feed<C> {
    pub(super) fn new(capacity: usize) -> Self {
        Self {
            ring: VecDeque::new(),
            capacity,
            bytes: 0,
            floor: 0,
            revision: 0,
        }
    }

    /// Adds the changes of a revision. Too many changes are recorded as a gap.
    pub(super) fn push(&mut self, revision: u64, count: usize, changes: impl FnOnce() -> Vec<C>) {
        self.revision = revision;
        if count > self.capacity {
            self.ring.clear();
            self.bytes = 0;
            self.floor = revision;
            return;
        }
        for change in changes() {
            self.bytes += change.as_ref().item_bytes();
            self.ring.push_back((revision, change));
        }
        while (self.ring.len() > self.capacity || self.bytes > MAX_BYTES)
            && let Some((lost, change)) = self.ring.pop_front()
        {
            self.bytes -= change.as_ref().item_bytes();
            self.floor = lost;
        }
    }

    /// Returns the later changes for which `select` returns something.
    fn select_since(&self, revision: u64, select: impl Fn(&C) -> Option<RowChange>) -> Since {
        if revision < self.floor || revision > self.revision {
            return Since::Gap;
        }
        let from = self.ring.partition_point(|(changed, _)| *changed <= revision);
        let later = self.ring.range(from..);
        Since::Changes(later.filter_map(|(_, change)| select(change)).collect())
    }
}

impl Feed<RowChange> {
    pub(super) fn since(&self, revision: u64) -> Since {
        self.select_since(revision, |change| Some(change.clone()))
    }
}

impl Feed<RestrictedChange> {
    /// Returns the changes within a scope. A row that leaves the scope counts as deleted.
    pub(super) fn since(&self, revision: u64, scope: &Scope) -> Since {
        let is_visible = |visibility: &Option<Visibility>| visibility.as_ref().is_some_and(|it| it.is_in(scope));
        self.select_since(revision, |RestrictedChange { change, before, after }| {
            let exists = is_visible(after);
            (exists || is_visible(before)).then(|| RowChange {
                item: change.item.clone().filter(|_| exists),
                ..change.clone()
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Feed, MAX_BYTES, RowChange, Since};
    use opsdeck_resources::Kind;

    fn change(revision: u64, name: &str) -> RowChange {
        RowChange {
            revision,
            kind: Kind::Issue,
            namespace: "shop".into(),
            name: name.into(),
            item: None,
        }
    }

    fn push(feed: &mut Feed<RowChange>, revision: u64, names: &[&str]) {
        feed.push(revision, names.len(), || {
            names.iter().map(|name| change(revision, name)).collect()
        });
    }

    #[test]
    fn later_changes_are_returned() {
        let mut feed = Feed::<RowChange>::new(3);
        push(&mut feed, 1, &["a", "b"]);
        push(&mut feed, 2, &[]);
        push(&mut feed, 3, &["c"]);
        assert_eq!(
            feed.since(0),
            Since::Changes(vec![change(1, "a"), change(1, "b"), change(3, "c")])
        );
        assert_eq!(feed.since(1), Since::Changes(vec![change(3, "c")]));
        assert_eq!(feed.since(3), Since::Changes(vec![]));
    }

    #[test]
    fn large_items_displace_earlier_changes() {
        let mut feed = Feed::<RowChange>::new(100);
        let item = Some(bytes::Bytes::from(vec![b' '; MAX_BYTES / 2]));
        for revision in 1..=20 {
            let item = item.clone();
            feed.push(revision, 1, || {
                vec![RowChange {
                    item,
                    ..change(revision, "a")
                }]
            });
        }
        assert!(feed.since(17) == Since::Gap);
        assert!(matches!(feed.since(18), Since::Changes(changes) if changes.len() == 2));
    }

    #[test]
    fn partial_revision_is_a_gap() {
        let mut feed = Feed::<RowChange>::new(3);
        push(&mut feed, 1, &["a", "b"]);
        push(&mut feed, 2, &["c", "d"]);
        assert_eq!(feed.since(0), Since::Gap);
        assert_eq!(feed.since(1), Since::Changes(vec![change(2, "c"), change(2, "d")]));
    }

    #[test]
    fn overflow_and_unknown_revision_are_gaps() {
        let mut feed = Feed::<RowChange>::new(1);
        push(&mut feed, 7, &["a", "b"]);
        assert_eq!(feed.since(6), Since::Gap);
        assert_eq!(feed.since(7), Since::Changes(vec![]));
        assert_eq!(feed.since(8), Since::Gap);
    }
}
