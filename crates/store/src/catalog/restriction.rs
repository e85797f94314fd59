//! Tables that contain only the rows of some namespaces.

use super::{
    table::{Table, VISIBILITY},
    tables::Listed,
};
use opsdeck_api::access::Scope;
use opsdeck_domain::access::visibility::Visibility;
use roaring::MultiOps as _;
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, OnceLock},
};

/// Limits the memory of a table. Each restricted table has a bitmap of up to one byte per row.
const MAX_CACHED_SCOPES: usize = 256;
/// Limits the entries for namespaces that no longer have rows.
const MAX_UNUSED_REVISIONS: usize = 1024;

/// A table, which a snapshot restricts when it is first read.
#[derive(Clone, Debug)]
pub(super) struct LazyTable<K> {
    all: Arc<Table<K>>,
    restricted: OnceLock<Arc<Table<K>>>,
}

/// The last revision in which a row changed, for each visibility.
#[derive(Clone, Debug, Default)]
pub(super) struct Revisions {
    by_visibility: imbl::OrdMap<Visibility, u64>,
    /// The revision in which the entries were last dropped. It counts as a change for everybody.
    floor: u64,
}

/// The restricted tables of one version of a table. A clone is empty, because a table is only
/// cloned to be changed.
#[derive(Debug)]
pub(super) struct Cache<K>(Mutex<HashMap<Scope, Arc<Table<K>>>>);

// === impl LazyTable ===

impl<K: Listed> LazyTable<K> {
    pub(super) fn get(&self, scope: Option<&Scope>) -> &Table<K> {
        match scope {
            None => &self.all,
            Some(scope) => self.restricted.get_or_init(|| self.all.cached(scope)),
        }
    }

    pub(super) fn get_mut(&mut self) -> &mut Table<K> {
        Arc::make_mut(&mut self.all)
    }

    /// Returns the same table, for another scope.
    pub(super) fn reset(&self) -> Self {
        Self {
            all: self.all.clone(),
            restricted: OnceLock::new(),
        }
    }
}

impl<K: Listed> Default for LazyTable<K> {
    fn default() -> Self {
        Self {
            all: Arc::default(),
            restricted: OnceLock::new(),
        }
    }
}

// === impl Table ===

impl<K: Listed> Table<K> {
    /// Records that a row with this visibility was added, changed or removed.
    pub(super) fn set_revision_of(&mut self, visibility: Visibility, revision: u64) {
        self.revisions.by_visibility.insert(visibility, revision);
        if self.revisions.by_visibility.len() > self.index.value_count(VISIBILITY) + MAX_UNUSED_REVISIONS {
            self.revisions.by_visibility.clear();
            self.revisions.floor = revision;
        }
    }

    fn cached(&self, scope: &Scope) -> Arc<Self> {
        if let Some(table) = super::lock(&self.cache.0).get(scope) {
            return table.clone();
        }
        let table = Arc::new(self.restricted(scope));
        let mut cache = super::lock(&self.cache.0);
        if cache.len() >= MAX_CACHED_SCOPES {
            cache.clear();
        }
        cache.insert(scope.clone(), table.clone());
        table
    }

    fn restricted(&self, scope: &Scope) -> Self {
        let is_visible = |key: &Arc<str>| Visibility::from_key(key.clone()).is_in(scope);
        let groups = self.index.values(VISIBILITY).filter(|(key, _)| is_visible(key));
        let Revisions { by_visibility, floor } = &self.revisions;
        let revisions = (by_visibility.iter()).filter(|(visibility, _)| visibility.is_in(scope));
        let mut table = self.clone();
        // The union of a `Vec` is compiled once, and that of an adapter for each kind.
        let visible: Vec<_> = groups.map(|(_, slots)| slots).collect();
        table.order.restrict(visible.union());
        table.set_revision(revisions.map(|(_, revision)| *revision).fold(*floor, u64::max));
        table
    }
}

// === impl Cache ===

impl<K> Clone for Cache<K> {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl<K> Default for Cache<K> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}
