//! The tables of all kinds.

use super::{
    Selection,
    context::Context,
    project::Visible,
    restriction::LazyTable,
    row::{Projection, Row, RowKey},
    table::{ObjectId, RowUpdate, Table},
};
use bytes::Bytes;
use jiff::Timestamp;
use opsdeck_api::{access::Scope, member::is_share};
use opsdeck_domain::{
    access::visibility::Visibility, incidents::evidence::log_rules::SavedRules, instances::active::InstanceChoice,
    notifications::silences::Silences, shares::TeamShare,
};
use opsdeck_resources::{
    AIInsight, Anomaly, ApprovalPolicy, ApprovalRequest, AuditEvent, ChaosExperiment, ClusterRegistration, ConfigMap,
    Deployment, EscalationPolicy, IncidentSLA, Instance, Issue, Kind, NotificationPolicy, Object, ObjectMeta,
    PostMortem, RemediationPlan, ReplicaSet, Runbook, ServiceLevelObjective, SourceRepository,
};
use std::{any::Any, sync::Arc};

/// The value of a row: a stored object, or a share.
pub trait Listed: Clone + 'static {
    /// The kind whose list has the row.
    const LIST: Kind;

    /// Returns the computed values of a row, and those for limited callers if they differ.
    fn compute(row: &Row<Self>, context: &Context<'_>) -> Projections;
}

/// Computes the row of an object.
pub trait Project: Visible + Listed {
    /// Returns the time for sorting and for the `from` and `to` filters.
    fn time(&self) -> Timestamp {
        self.created_or_zero()
    }

    /// Returns the fraction of the second, to sort objects whose `time` has none.
    fn nanosecond(&self) -> u32 {
        0
    }

    /// Computes the row. The result must only depend on the object, the context and the time.
    fn project(&self, context: &Context<'_>) -> Projection;

    /// Returns the object without the parts that describe other namespaces, or None if it has no
    /// such parts. Callers that are limited to namespaces get this version and its row. Filters
    /// still use the values of the stored object.
    fn redacted(&self) -> Option<Self> {
        None
    }
}

/// A kind with a table.
pub trait Indexed: Project {
    fn table(tables: &Tables) -> &Table<Self>;
}

macro_rules! kinds {
    ($($kind:ident in $table:ident,)*) => {
        /// One table per kind.
        #[derive(Clone, Debug)]
        pub struct Tables {
            /// The tables lack the rows outside this scope.
            pub(super) scope: Scope,
            /// Only the callers who cannot see an incident get its shares.
            pub(super) shares: LazyTable<TeamShare>,
            /// The id and the visibility of each incident that has shares, by their name.
            pub(super) share_roots: imbl::OrdMap<String, (ObjectId, Visibility)>,
            pub(super) instance_choice: Arc<InstanceChoice>,
            /// None for an embedded store.
            pub(super) own_namespace: Option<Arc<str>>,
            pub(super) silences: Arc<Silences>,
            pub(super) log_rules: Arc<SavedRules>,
            pub(super) hidden: Arc<super::hidden::Hidden>,
            $($table: LazyTable<$kind>,)*
        }

        impl Default for Tables {
            fn default() -> Self {
                Self {
                    scope: Scope::Cluster,
                    shares: LazyTable::default(),
                    share_roots: imbl::OrdMap::new(),
                    instance_choice: Arc::default(),
                    own_namespace: None,
                    silences: Arc::default(),
                    log_rules: Arc::default(),
                    hidden: Arc::default(),
                    $($table: LazyTable::default(),)*
                }
            }
        }

        impl Tables {
            /// Returns the same state for another scope, which can also be wider.
            pub(super) fn with_scope(&self, scope: Scope) -> Self {
                Self {
                    scope,
                    shares: self.shares.reset(),
                    share_roots: self.share_roots.clone(),
                    instance_choice: self.instance_choice.clone(),
                    own_namespace: self.own_namespace.clone(),
                    silences: self.silences.clone(),
                    log_rules: self.log_rules.clone(),
                    hidden: self.hidden.clone(),
                    $($table: self.$table.reset(),)*
                }
            }

            /// Returns None if no stored object is hidden.
            fn limit(&self) -> Option<&Scope> {
                (self.scope != Scope::Cluster).then_some(&self.scope)
            }

            pub(super) fn own_namespace(&self) -> &str {
                self.own_namespace.as_deref().unwrap_or(opsdeck_domain::access::tenancy::EMBEDDED_NAMESPACE)
            }

            pub(super) fn any(&self, kind: Kind) -> &dyn AnyTable {
                match kind {
                    $(Kind::$kind => self.$table.get(self.limit()),)*
                }
            }

            pub(super) fn any_mut(&mut self, kind: Kind) -> &mut dyn AnyTable {
                match kind {
                    $(Kind::$kind => self.$table.get_mut(),)*
                }
            }
        }

        $(impl Listed for $kind {
            const LIST: Kind = Kind::$kind;

            fn compute(row: &Row<Self>, context: &Context<'_>) -> Projections {
                compute_object(row, context)
            }
        })*

        $(impl Indexed for $kind {
            fn table(tables: &Tables) -> &Table<Self> {
                tables.$table.get(tables.limit())
            }
        })*
    };
}

kinds! {
    AIInsight in insights,
    Anomaly in anomalies,
    ApprovalPolicy in approval_policies,
    ApprovalRequest in approvals,
    AuditEvent in audit_events,
    ChaosExperiment in chaos_experiments,
    ClusterRegistration in clusters,
    ConfigMap in config_maps,
    Deployment in deployments,
    EscalationPolicy in escalation_policies,
    IncidentSLA in incident_slas,
    Instance in instances,
    Issue in issues,
    NotificationPolicy in notification_policies,
    PostMortem in post_mortems,
    RemediationPlan in plans,
    ReplicaSet in replica_sets,
    Runbook in runbooks,
    ServiceLevelObjective in objectives,
    SourceRepository in repositories,
}

pub type Projections = (Projection, Option<Projection>);

fn compute_object<K: Project>(row: &Row<K>, context: &Context<'_>) -> Projections {
    let mut projection = row.object.project(context);
    let redacted = (row.redacted_object()).or(context.needs_redacted_row().then_some(&row.object));
    let redacted = redacted.map(|object| object.project(&context.redacted()));
    projection.visibility = row.object.visibility(context);
    (projection, redacted)
}

// === impl Tables ===

impl Tables {
    /// Returns the shares of the scope. A role for the whole cluster has none.
    pub(super) fn visible_shares(&self) -> &Table<TeamShare> {
        self.shares.get(Some(&self.scope))
    }

    pub(super) fn all_shares(&self) -> &Table<TeamShare> {
        self.shares.get(None)
    }

    /// Returns the table that has a row, if it exists.
    pub(super) fn table_of(&self, (kind, (_, name)): &(Kind, ObjectId)) -> &dyn RowTable {
        if *kind == Kind::Issue && is_share(name) {
            return self.all_shares();
        }
        self.any(*kind)
    }

    pub(super) fn table_of_mut(&mut self, (kind, (_, name)): &(Kind, ObjectId)) -> &mut dyn RowTable {
        if *kind == Kind::Issue && is_share(name) {
            return self.shares.get_mut();
        }
        self.any_mut(*kind)
    }

    /// Returns the table of each kind, and that of all shares.
    pub(super) fn row_tables(&self) -> impl Iterator<Item = (Kind, &dyn RowTable)> {
        let stored = Kind::ALL
            .into_iter()
            .map(|kind| (kind, self.any(kind) as &dyn RowTable));
        stored.chain([(Kind::Issue, self.all_shares() as &dyn RowTable)])
    }
}

/// A table of objects or of shares, as the writer needs it.
pub(super) trait RowTable: Any {
    fn due(&self, now: Timestamp) -> Vec<ObjectId>;
    fn next_change(&self) -> Option<Timestamp>;
    fn item(&self, id: &ObjectId) -> Option<Bytes>;
    /// Computes a row. Returns None if it was deleted.
    fn compute(&self, id: &ObjectId, context: &Context<'_>) -> Option<Projections>;
    fn project(&mut self, id: &ObjectId, projections: Projections, now: Timestamp) -> RowUpdate;
    fn visibility(&self, id: &ObjectId) -> Option<Visibility>;
    fn redacted_item(&self, id: &ObjectId) -> Option<Bytes>;
    /// Returns whether a row looks the same to limited callers as in another version of the table.
    fn redacted_row_equals(&self, other: &dyn RowTable, id: &ObjectId) -> bool;
    fn set_revision_of(&mut self, visibility: Visibility, revision: u64);
}

/// A table of a kind that is only known at run time.
pub(super) trait AnyTable: RowTable {
    fn upsert(&mut self, objects: Vec<Object>) -> Vec<ObjectId>;
    /// Removes rows that are newer than these objects. After a restore from a backup, the complete
    /// list is older than the stored rows.
    fn drop_newer_than(&mut self, objects: &[Object]);
    fn remove(&mut self, id: &ObjectId) -> bool;
    fn len(&self) -> usize;
    fn ids(&self) -> Vec<ObjectId>;
    fn metadata(&self, namespace: &str, name: &str) -> Option<&ObjectMeta>;
    fn object(&self, namespace: &str, name: &str) -> Option<Object>;
    fn newest(&self) -> Option<ObjectId>;
    fn namespaces(&self) -> Vec<Arc<str>>;
    /// Calls `visit` with the search text and the item of each matching row.
    fn for_each_row(&self, selection: &Selection, visit: &mut dyn FnMut(&str, &Bytes));
    /// Computes the visibility of an object, whose row may be outdated.
    fn compute_visibility(&self, namespace: &str, name: &str, context: &Context<'_>) -> Option<Visibility>;
    fn set_revision(&mut self, revision: u64);
    fn revision(&self) -> u64;
}

// === impl RowTable ===

impl<K: Listed> RowTable for Table<K> {
    fn due(&self, now: Timestamp) -> Vec<ObjectId> {
        Self::due(self, now)
    }

    fn next_change(&self) -> Option<Timestamp> {
        Self::next_change(self)
    }

    fn item(&self, (namespace, name): &ObjectId) -> Option<Bytes> {
        self.get(namespace, name).map(|row| row.item.clone())
    }

    fn compute(&self, (namespace, name): &ObjectId, context: &Context<'_>) -> Option<Projections> {
        Some(K::compute(self.get(namespace, name)?, context))
    }

    fn project(&mut self, id: &ObjectId, (projection, redacted): Projections, now: Timestamp) -> RowUpdate {
        let update = Self::project(self, id, projection, now);
        self.project_redacted(id, redacted);
        update
    }

    fn visibility(&self, (namespace, name): &ObjectId) -> Option<Visibility> {
        self.get(namespace, name).map(|row| row.visibility())
    }

    fn redacted_item(&self, (namespace, name): &ObjectId) -> Option<Bytes> {
        self.get(namespace, name).map(|row| row.redacted().item.clone())
    }

    fn redacted_row_equals(&self, other: &dyn RowTable, (namespace, name): &ObjectId) -> bool {
        let other = (other as &dyn Any).downcast_ref::<Self>();
        let rows = (self.get(namespace, name)).zip(other.and_then(|other| other.get(namespace, name)));
        rows.is_some_and(|(row, other)| row.redacted().looks_like(other.redacted()))
    }

    fn set_revision_of(&mut self, visibility: Visibility, revision: u64) {
        Self::set_revision_of(self, visibility, revision);
    }
}

// === impl AnyTable ===

impl<K: Project> AnyTable for Table<K> {
    fn upsert(&mut self, objects: Vec<Object>) -> Vec<ObjectId> {
        let objects = objects.iter().filter_map(|object| K::of(object));
        let keyed = objects.map(|object| {
            let key = RowKey::new(object.namespace(), object.name(), object.time(), object.nanosecond());
            (key, object.clone())
        });
        Self::upsert(self, keyed)
    }

    fn drop_newer_than(&mut self, objects: &[Object]) {
        for object in objects.iter().filter_map(|object| K::of(object)) {
            Self::drop_newer_than(self, object);
        }
    }

    fn remove(&mut self, (namespace, name): &ObjectId) -> bool {
        Self::remove(self, namespace, name).is_some()
    }

    fn len(&self) -> usize {
        Self::len(self)
    }

    fn ids(&self) -> Vec<ObjectId> {
        self.iter().map(|row| row.key().id()).collect()
    }

    fn metadata(&self, namespace: &str, name: &str) -> Option<&ObjectMeta> {
        self.get(namespace, name).map(|row| row.object.meta())
    }

    fn object(&self, namespace: &str, name: &str) -> Option<Object> {
        self.get(namespace, name).map(|row| K::into_object(row.object.clone()))
    }

    fn newest(&self) -> Option<ObjectId> {
        Self::newest(self).map(|row| row.key().id())
    }

    fn namespaces(&self) -> Vec<Arc<str>> {
        Self::namespaces(self)
    }

    fn for_each_row(&self, selection: &Selection, visit: &mut dyn FnMut(&str, &Bytes)) {
        self.matching(selection).for_each(|row| visit(row.text(), &row.item));
    }

    fn compute_visibility(&self, namespace: &str, name: &str, context: &Context<'_>) -> Option<Visibility> {
        Some(self.get(namespace, name)?.object.visibility(context))
    }

    fn set_revision(&mut self, revision: u64) {
        Self::set_revision(self, revision);
    }

    fn revision(&self) -> u64 {
        Self::revision(self)
    }
}
