//! The state of the catalog at one revision, as a whole or for some namespaces.

use super::{Context, IncidentRow, Incidents, Indexed, Mark, Selection, Table, Tables, address, row::Facts};
use bytes::Bytes;
use jiff::Timestamp;
use opsdeck_api::access::Scope;
use opsdeck_domain::{
    access::{tenancy, visibility::Visibility},
    incidents::evidence::report::insight_name,
    instances::active::InstanceChoice,
    shares::{AnyIncident, TeamShare},
    views::analytics::{ApprovalFacts, AuditFacts, PostMortemFacts, Reported, ReportedIncident, ReportedPlan},
};
use opsdeck_resources::{
    AIInsight, Address, ApprovalRequest, AuditEvent, Instance, Issue, Kind, Object, ObjectMeta, PostMortem,
    RemediationPlan, Typed as _, instance_pipeline::Aiops,
};
use std::sync::Arc;

/// The state at one revision. Cheap to keep, because unchanged parts are shared between snapshots.
#[derive(Clone, Debug)]
pub struct Snapshot {
    pub(super) epoch: u64,
    /// The revision of the whole catalog.
    pub(super) revision: u64,
    pub(super) tables: Tables,
}

// === impl Snapshot ===

impl Snapshot {
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Returns the last revision. For a limited scope, the last one that changed a list in it.
    pub fn revision(&self) -> u64 {
        match self.scope() {
            Scope::Cluster => self.revision,
            Scope::Namespaces(_) => Kind::listed().map(|(kind, _)| self.revision_of(kind)).fold(0, u64::max),
        }
    }

    /// Returns the part of the cluster whose objects the snapshot has.
    pub fn scope(&self) -> &Scope {
        &self.tables.scope
    }

    /// Returns Opsdeck's namespace, whose objects have a say about the whole cluster.
    pub fn own_namespace(&self) -> &str {
        self.tables.own_namespace()
    }

    /// Returns the saved log rules of all namespaces, whatever the scope.
    pub fn log_rules(&self) -> &opsdeck_domain::incidents::evidence::log_rules::SavedRules {
        &self.tables.log_rules
    }

    /// Returns the silences of all namespaces, whatever the scope.
    pub fn silences(&self) -> &opsdeck_domain::notifications::silences::Silences {
        &self.tables.silences
    }

    /// Returns the Instance that an admin has named with `--aiops-instance`.
    pub fn aiops_instance(&self) -> Option<&Instance> {
        match &*self.tables.instance_choice {
            InstanceChoice::Named(named) => self.get(&named.namespace, &named.name),
            InstanceChoice::ByOperator | InstanceChoice::Unnamed => None,
        }
    }

    /// Returns the limits that [`Self::aiops_instance`] sets for all incidents.
    pub fn aiops(&self) -> Option<&Aiops> {
        self.aiops_instance()?.spec.aiops.as_deref()
    }

    /// Returns whether an Issue has a say about its resource. Controllers ignore the others.
    pub fn believes(&self, issue: &Issue) -> bool {
        tenancy::is_believed(issue, self.own_namespace())
    }

    pub fn believed_issue(&self, address: &Address) -> Option<&Arc<Issue>> {
        self.object::<Issue>(address).filter(|issue| self.believes(issue))
    }

    /// Returns the Issues that have a say about their resource, newest first.
    pub fn believed_issues(&self) -> impl Iterator<Item = &Issue> {
        self.objects::<Issue>().filter(|issue| self.believes(issue))
    }

    /// Returns the Issues with any of the marks, newest first.
    pub fn issues_with(&self, marks: &[Mark]) -> impl Iterator<Item = &Issue> + use<'_> {
        self.table::<Issue>().marked(marks).map(|row| &*row.object)
    }

    /// Like [`Self::believed_issues`], for those with any of the marks.
    pub fn believed_issues_with(&self, marks: &[Mark]) -> impl Iterator<Item = &Issue> + use<'_> {
        self.issues_with(marks).filter(|issue| self.believes(issue))
    }

    /// Returns the stored incidents together with the shares.
    pub fn incidents(&self) -> Incidents<'_> {
        Incidents::of_scope(&self.tables)
    }

    /// Returns the incidents and the shares that have a say about their resource, newest first.
    pub fn believed_incidents(&self) -> impl Iterator<Item = AnyIncident<'_>> {
        self.believed(self.incidents().iter())
    }

    /// Like [`Self::believed_incidents`], for the open ones.
    pub fn open_incidents(&self) -> impl Iterator<Item = AnyIncident<'_>> {
        self.believed(self.incidents().marked(&[Mark::Open]))
    }

    /// Returns the incidents of the rows that have a say about their resource.
    pub fn believed<'a>(
        &'a self,
        rows: impl Iterator<Item = IncidentRow<'a>>,
    ) -> impl Iterator<Item = AnyIncident<'a>> {
        let incidents = rows.map(IncidentRow::incident);
        incidents.filter(|incident| incident.stored().is_none_or(|issue| self.believes(issue)))
    }

    /// Returns all incidents and shares for a report, newest first.
    pub fn reported_incidents(&self) -> impl Iterator<Item = ReportedIncident<'_>> {
        self.incidents().reported()
    }

    /// Returns all remediation plans for a report, newest first.
    pub fn reported_plans(&self) -> impl Iterator<Item = ReportedPlan<'_>> {
        let rows = self.table::<RemediationPlan>().facts(|facts| match facts {
            Facts::Plan(facts) => Some(&**facts),
            _ => None,
        });
        rows.map(|(_, _, facts)| Reported::Kept(facts))
    }

    /// Returns all post-mortems for a report, newest first.
    pub fn reported_post_mortems(&self) -> impl Iterator<Item = (&PostMortem, &PostMortemFacts)> {
        let rows = self.table::<PostMortem>().facts(|facts| match facts {
            Facts::PostMortem(facts) => Some(&**facts),
            _ => None,
        });
        rows.map(|(_, postmortem, facts)| (postmortem, facts))
    }

    /// Returns all approval requests for a report, newest first.
    pub fn reported_approvals(&self) -> impl Iterator<Item = Reported<'_, ApprovalFacts>> {
        let rows = self.table::<ApprovalRequest>().facts(|facts| match facts {
            Facts::Approval(facts) => Some(&**facts),
            _ => None,
        });
        rows.map(|(_, _, facts)| Reported::Kept(facts))
    }

    /// Returns all audit events for a report, newest first.
    pub fn reported_audit_events(&self) -> impl Iterator<Item = Reported<'_, AuditFacts>> {
        let rows = self.table::<AuditEvent>().facts(|facts| match facts {
            Facts::Audit(facts) => Some(&**facts),
            _ => None,
        });
        rows.map(|(_, _, facts)| Reported::Kept(facts))
    }

    /// Returns the same state for another scope, which can also be wider.
    pub(crate) fn with_scope(&self, scope: Scope) -> Self {
        Self {
            epoch: self.epoch,
            revision: self.revision,
            tables: self.tables.with_scope(scope),
        }
    }

    pub fn table<K: Indexed>(&self) -> &Table<K> {
        K::table(&self.tables)
    }

    pub fn get<K: Indexed>(&self, namespace: &str, name: &str) -> Option<&K> {
        Some(&*self.table::<K>().get(namespace, name)?.object)
    }

    /// Returns all objects of a kind, newest first.
    pub fn objects<K: Indexed>(&self) -> impl Iterator<Item = &K> {
        self.table::<K>().iter().map(|row| &*row.object)
    }

    /// Returns the namespace and the name of the incident that a share belongs to, whatever the
    /// scope.
    pub fn root_of_share(&self, share: &str) -> Option<(&str, &str)> {
        let ((namespace, name), _) = self.tables.share_roots.get(share)?;
        Some((&**namespace, &**name))
    }

    pub fn insight_of(&self, issue: &Issue) -> Option<&AIInsight> {
        self.get(issue.namespace(), &insight_name(issue))
    }

    /// Returns the insight with the report of a stored incident, without redactions. The functions
    /// of [`AnyIncident`] limit it to a scope.
    pub fn unredacted_insight_of(&self, incident: AnyIncident<'_>) -> Option<&AIInsight> {
        let issue = incident.stored()?;
        Some(
            self.table::<AIInsight>()
                .get(issue.namespace(), &insight_name(issue))?
                .stored(),
        )
    }

    /// Returns the share of a namespace, whatever the scope.
    pub fn any_share(&self, namespace: &str, name: &str) -> Option<&TeamShare> {
        Some(&self.tables.all_shares().get(namespace, name)?.object)
    }

    /// Returns None also for an address of another kind.
    pub fn object<K: Indexed>(&self, address: &Address) -> Option<&Arc<K>> {
        let row = self.table::<K>().get(&address.namespace, &address.name)?;
        (address.kind == K::KIND).then_some(&row.object)
    }

    /// Returns the number of rows in the list of a kind.
    pub fn count(&self, kind: Kind) -> usize {
        self.tables.any(kind).len() + self.shares_in(kind).map_or(0, Table::len)
    }

    fn shares_in(&self, kind: Kind) -> Option<&Table<TeamShare>> {
        (kind == Kind::Issue).then(|| self.tables.visible_shares())
    }

    /// Returns the addresses of all objects of a kind.
    pub fn addresses(&self, kind: Kind) -> Vec<Address> {
        let ids = self.tables.any(kind).ids();
        ids.iter().map(|id| address(kind, id)).collect()
    }

    pub fn metadata(&self, Address { kind, namespace, name }: &Address) -> Option<&ObjectMeta> {
        self.tables.any(*kind).metadata(namespace, name)
    }

    /// Returns the last revision in which an object of this kind changed.
    pub fn revision_of(&self, kind: Kind) -> u64 {
        let of_shares = self.shares_in(kind).map_or(0, Table::revision);
        self.tables.any(kind).revision().max(of_shares)
    }

    /// Calls `visit` with the search text and the item of each matching row, newest first.
    pub fn for_each_row(&self, kind: Kind, selection: &Selection, visit: &mut dyn FnMut(&str, &Bytes)) {
        self.tables.any(kind).for_each_row(selection, visit);
    }

    /// Returns the namespaces that have rows in the list of a kind. A name can be repeated.
    pub fn namespaces(&self, kind: Kind) -> Vec<Arc<str>> {
        let mut names = self.tables.any(kind).namespaces();
        names.extend(self.shares_in(kind).into_iter().flat_map(Table::namespaces));
        names
    }

    pub fn next_change(&self) -> Option<Timestamp> {
        let tables = self.tables.with_scope(Scope::Cluster);
        tables.row_tables().filter_map(|(_, table)| table.next_change()).min()
    }

    /// Returns the catalog's copy of an object, if it has this version.
    pub(crate) fn same_version(&self, object: &Object) -> Option<Object> {
        let (at, meta) = (object.address(), object.meta());
        let stored = self.tables.any(at.kind).object(&at.namespace, &at.name)?;
        (meta.resource_version.is_some() && stored.meta() == meta).then_some(stored)
    }

    /// Returns a context for values that are computed per request.
    pub fn context(&self, now: Timestamp) -> Context<'_> {
        Context::new(&self.tables, now)
    }

    /// Returns the visibility that this version of an object would have.
    pub fn visibility<K: Indexed>(&self, object: &K, now: Timestamp) -> Visibility {
        object.visibility(&Context::new(&self.tables.with_scope(Scope::Cluster), now))
    }

    /// Returns the redacted form of an object, or None if the snapshot would show it as it is.
    pub fn redacted<K: Indexed>(&self, object: &K) -> Option<K> {
        (*self.scope() != Scope::Cluster).then(|| object.redacted()).flatten()
    }

    /// Like [`Self::item`], for a share.
    pub fn share_item(&self, share: &TeamShare, now: Timestamp) -> Bytes {
        let tables = self.tables.with_scope(Scope::Cluster);
        super::project::project_share(share, &Context::new(&tables, now)).item
    }

    /// Returns the list item that this version of an object would have.
    pub fn item<K: Indexed>(&self, object: &K, now: Timestamp) -> Bytes {
        if *self.scope() == Scope::Cluster {
            return object.project(&self.context(now)).item;
        }
        let tables = self.tables.with_scope(Scope::Cluster);
        let redacted = object.redacted();
        let context = Context::new(&tables, now).redacted();
        redacted.as_ref().unwrap_or(object).project(&context).item
    }
}
