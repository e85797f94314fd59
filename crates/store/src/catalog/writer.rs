//! Computes the rows that an edit changes, and the entries for the feeds.

use super::{
    Context, RowChange, Tables, address,
    dependencies::{Dependencies, Dependency},
    feed::RestrictedChange,
    project::{followers, is_ready},
    table::{ObjectId, RowUpdate},
    tables::Indexed as _,
};
use bytes::Bytes;
use jiff::Timestamp;
use opsdeck_api::member::is_share;
use opsdeck_domain::access::visibility::Visibility;
use opsdeck_resources::{Instance, Kind, PostMortem, RemediationPlan};
use std::{collections::BTreeSet, sync::Arc};

/// Number of rows that are computed before they are stored. Limits memory during a bulk load.
const ROWS_PER_CHUNK: usize = 1024;

type RowId = (Kind, ObjectId);

#[derive(Debug, Default)]
pub(super) struct Writer {
    pub(super) tables: Tables,
    dependencies: Dependencies,
    pub(super) revision: u64,
}

/// Changes of objects, before their rows are computed.
#[derive(Debug, Default)]
pub(super) struct Edit {
    pub(super) upserted: BTreeSet<RowId>,
    pub(super) deleted: BTreeSet<RowId>,
    /// Unchanged objects whose rows must be computed again.
    pub(super) due: BTreeSet<RowId>,
}

/// The rows that an edit has changed.
#[derive(Debug)]
pub(super) struct Changed {
    kinds: BTreeSet<Kind>,
    pub(super) all: Vec<RowId>,
    /// The rows that have changed for callers that are limited to namespaces.
    pub(super) restricted: Vec<RestrictedRow>,
}

/// A row with its visibility before and after an edit. None if it does not exist.
#[derive(Debug)]
pub(super) struct RestrictedRow {
    id: RowId,
    before: Option<Visibility>,
    after: Option<Visibility>,
}

// === impl Writer ===

impl Writer {
    /// Recomputes new, changed and dependent rows. Increases the revision if anything changed.
    pub(super) fn project(&mut self, before: &Tables, edit: &Edit, now: Timestamp) -> Changed {
        let mut changed = Changed {
            kinds: edit.upserted.union(&edit.deleted).map(|(kind, _)| *kind).collect(),
            all: edit.deleted.iter().cloned().collect(),
            restricted: (edit.deleted.iter())
                .map(|row| self.restricted_row(before, row))
                .collect(),
        };
        let mut computed = self.dependents(before, edit, &changed.kinds);
        let mut pending: Vec<_> = edit.upserted.union(&edit.due).chain(&computed).cloned().collect();
        let mut followed = 0;
        // Rows are computed from objects, not from other rows, so each is computed once.
        loop {
            // An incident finds its plans and its post-mortem in the index, which their rows fill.
            let (issues, others): (Vec<_>, Vec<_>) = pending.into_iter().partition(|row| row.0 == Kind::Issue);
            self.compute(&others, before, edit, now, &mut changed);
            self.compute(&issues, before, edit, now, &mut changed);
            let moved = changed.restricted[followed..]
                .iter()
                .filter(|row| row.before != row.after);
            let names: BTreeSet<_> = moved.map(|row| (row.id.0, &*row.id.1.1)).collect();
            pending = (names.into_iter())
                .flat_map(|(kind, name)| followers(&self.tables, kind, name))
                .filter(|row| !edit.upserted.contains(row) && !edit.due.contains(row) && computed.insert(row.clone()))
                .collect();
            followed = changed.restricted.len();
            if pending.is_empty() {
                break;
            }
        }
        for (kind, id) in &edit.deleted {
            self.dependencies.set(address(*kind, id), Vec::new());
        }
        self.set_revisions(&changed);
        changed.restricted.retain(|row| row.id.0.info().is_some());
        // A role for the whole cluster sees no shares.
        changed.all.retain(|(_, (_, name))| !is_share(name));
        changed
    }

    fn compute(&mut self, rows: &[RowId], before: &Tables, edit: &Edit, now: Timestamp, changed: &mut Changed) {
        let active_instance = Arc::default();
        for rows in rows.chunks(ROWS_PER_CHUNK) {
            let projections: Vec<_> = (rows.iter())
                .map(|row| {
                    let context = Context::new(&self.tables, now).with_active_instance(Arc::clone(&active_instance));
                    let projections = self.tables.table_of(row).compute(&row.1, &context);
                    (projections, context.into_dependencies())
                })
                .collect();
            for (row @ (kind, id), (projections, dependencies)) in rows.iter().zip(projections) {
                let Some(projections) = projections else { continue };
                self.dependencies.set(address(*kind, id), dependencies);
                let update = self.tables.table_of_mut(row).project(id, projections, now);
                // If the item in lists is unchanged, the page of the object may still differ.
                let is_new = edit.upserted.contains(row);
                if is_new || update == RowUpdate::ItemChanged {
                    changed.all.push(row.clone());
                }
                let is_restricted_change =
                    is_new || !self.tables.table_of(row).redacted_row_equals(before.table_of(row), id);
                if is_restricted_change {
                    changed.restricted.push(self.restricted_row(before, row));
                }
                if is_restricted_change || update != RowUpdate::Unchanged {
                    changed.kinds.insert(*kind);
                }
            }
        }
    }

    fn restricted_row(&self, before: &Tables, row @ (_, id): &RowId) -> RestrictedRow {
        RestrictedRow {
            id: row.clone(),
            before: before.table_of(row).visibility(id),
            after: self.tables.table_of(row).visibility(id),
        }
    }

    fn set_revisions(&mut self, changed: &Changed) {
        if !changed.kinds.is_empty() {
            self.revision += 1;
        }
        for kind in &changed.kinds {
            self.tables.any_mut(*kind).set_revision(self.revision);
        }
        let mut known = BTreeSet::new();
        for row in &changed.restricted {
            let (kind, (_, name)) = &row.id;
            for visibility in row.before.iter().chain(&row.after) {
                if known.insert((*kind, is_share(name), visibility)) {
                    let table = self.tables.table_of_mut(&row.id);
                    table.set_revision_of(visibility.clone(), self.revision);
                }
            }
        }
    }

    /// Returns the rows that depend on changed objects.
    fn dependents(&self, before: &Tables, edit: &Edit, kinds: &BTreeSet<Kind>) -> BTreeSet<RowId> {
        let changed = || edit.upserted.iter().chain(&edit.deleted);
        let objects = changed().map(|(kind, id)| Dependency::Object(address(*kind, id)));
        let newest = (kinds.iter())
            .filter(|&&kind| {
                let newest = self.tables.any(kind).newest();
                newest != before.any(kind).newest()
                    || newest.is_some_and(|newest| edit.upserted.contains(&(kind, newest)))
            })
            .map(|&kind| Dependency::Newest(kind));
        let any = kinds.iter().map(|&kind| Dependency::Any(kind));
        let is_ready_in = |tables: &Tables, (namespace, name): &ObjectId| {
            let row = Instance::table(tables).get(namespace, name);
            row.is_some_and(|row| is_ready(&row.object))
        };
        let ready = changed()
            .find(|(kind, id)| *kind == Kind::Instance && is_ready_in(before, id) != is_ready_in(&self.tables, id))
            .map(|_| Dependency::ReadyInstances);
        let of_members = changed()
            .filter(|(kind, _)| *kind == Kind::RemediationPlan)
            .map(|(_, (namespace, _))| Dependency::PlansIn(namespace.clone()));
        let incidents = changed().flat_map(|(kind, (namespace, name))| {
            [before, &self.tables].map(|tables| {
                let issue_ref = match kind {
                    Kind::RemediationPlan => {
                        &RemediationPlan::table(tables)
                            .get(namespace, name)?
                            .object
                            .spec
                            .issue_ref
                    }
                    Kind::PostMortem => &PostMortem::table(tables).get(namespace, name)?.object.spec.issue_ref,
                    _ => return None,
                };
                let incident = (Kind::Issue, (namespace.clone(), issue_ref.name.as_str().into()));
                self.tables.table_of(&incident).item(&incident.1)?;
                Some(incident)
            })
        });
        (objects.chain(newest).chain(any).chain(ready).chain(of_members))
            .flat_map(|dependency| self.dependencies.dependents(&dependency).cloned().collect::<Vec<_>>())
            .map(|row| (row.kind, (row.namespace.as_str().into(), row.name.as_str().into())))
            .chain(incidents.flatten())
            .filter(|row| !edit.upserted.contains(row) && !edit.due.contains(row))
            .collect()
    }

    pub(super) fn changes(&self, rows: &[RowId]) -> Vec<RowChange> {
        let change = |row: &RowId| self.change(row, self.tables.table_of(row).item(&row.1));
        rows.iter().map(change).collect()
    }

    pub(super) fn restricted_changes(&self, rows: Vec<RestrictedRow>) -> Vec<RestrictedChange> {
        let change = |RestrictedRow { id, before, after }| RestrictedChange {
            change: self.change(&id, self.tables.table_of(&id).redacted_item(&id.1)),
            before,
            after,
        };
        rows.into_iter().map(change).collect()
    }

    fn change(&self, (kind, (namespace, name)): &RowId, item: Option<Bytes>) -> RowChange {
        RowChange {
            revision: self.revision,
            kind: *kind,
            namespace: namespace.clone(),
            name: name.clone(),
            item,
        }
    }
}
