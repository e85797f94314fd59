//! Dependencies of rows on other objects.

use opsdeck_resources::{Address, Kind};
use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

/// An object or a kind that a row was computed from. The object may be missing.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub(super) enum Dependency {
    Object(Address),
    Newest(Kind),
    Any(Kind),
    /// The remediation plans of a namespace.
    PlansIn(Arc<str>),
    /// The names of the ready Instances.
    ReadyInstances,
}

/// Dependencies in both directions.
#[derive(Debug, Default)]
pub(super) struct Dependencies {
    by_row: HashMap<Arc<Address>, Box<[Dependency]>>,
    dependents: HashMap<Dependency, BTreeSet<Arc<Address>>>,
}

// === impl Dependencies ===

impl Dependencies {
    pub(super) fn dependents(&self, dependency: &Dependency) -> impl Iterator<Item = &Arc<Address>> {
        self.dependents.get(dependency).into_iter().flatten()
    }

    /// Replaces the dependencies of a row. Empty for deleted rows.
    pub(super) fn set(&mut self, row: Address, dependencies: Vec<Dependency>) {
        match self.by_row.get_key_value(&row) {
            Some((_, stored)) if **stored == *dependencies => return,
            None if dependencies.is_empty() => return,
            _ => {}
        }
        if let Some((row, stored)) = self.by_row.remove_entry(&row) {
            for dependency in stored {
                if let Some(rows) = self.dependents.get_mut(&dependency) {
                    rows.remove(&row);
                    if rows.is_empty() {
                        self.dependents.remove(&dependency);
                    }
                }
            }
        }
        if !dependencies.is_empty() {
            let row = Arc::new(row);
            for dependency in &dependencies {
                self.dependents
                    .entry(dependency.clone())
                    .or_default()
                    .insert(row.clone());
            }
            self.by_row.insert(row, dependencies.into());
        }
    }
}
