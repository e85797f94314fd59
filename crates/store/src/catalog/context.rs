//! The context in which rows are computed.

use super::{
    Incidents, Selection,
    dependencies::Dependency,
    project::is_ready,
    tables::{Indexed, Tables},
};
use jiff::Timestamp;
use opsdeck_api::member::IncidentMember;
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::{
    access::visibility::Visibility,
    fixes::parts,
    formats::text::shorten,
    incidents::record::impact,
    instances::active::{ActiveInstance, InstanceChoice},
    masking,
    notifications::silences::Silences,
    shares::AnyIncident,
    storage::object::uid,
};
use opsdeck_resources::{Address, Instance, Issue, Kind, PostMortem, RemediationPlan, Typed as _};
use std::{
    cell::{Cell, RefCell},
    sync::{Arc, OnceLock},
};

/// Any number of small objects can name one incident, and each of their rows copies its title.
pub(super) const MAX_TITLE_CHARS: usize = 300;

/// Access to other objects. Records each access, so that the row is computed again when one of them
/// changes.
///
/// A row that shows objects of other namespaces must leave them out if [`Self::is_redacted`].
#[derive(Debug)]
pub struct Context<'a> {
    pub now: Timestamp,
    tables: &'a Tables,
    /// Computed by the first Instance.
    pub(super) active_instance: Arc<OnceLock<ActiveInstance>>,
    dependencies: RefCell<Vec<Dependency>>,
    is_redacted: bool,
    needs_redacted_row: Cell<bool>,
}

// === impl Context ===

impl<'a> Context<'a> {
    pub(super) fn new(tables: &'a Tables, now: Timestamp) -> Self {
        Self {
            now,
            tables,
            active_instance: Arc::default(),
            dependencies: RefCell::default(),
            is_redacted: false,
            needs_redacted_row: Cell::new(false),
        }
    }

    /// Returns the context for the row that callers get if they are limited to namespaces.
    pub(super) fn redacted(&self) -> Self {
        Self {
            active_instance: self.active_instance.clone(),
            is_redacted: true,
            ..Self::new(self.tables, self.now)
        }
    }

    /// Returns whether the row is for callers that are limited to namespaces. A row that asks is
    /// computed and stored in both forms.
    pub fn is_redacted(&self) -> bool {
        self.needs_redacted_row.set(true);
        self.is_redacted
    }

    /// Returns whether the row has used something that differs for limited callers.
    pub(super) fn needs_redacted_row(&self) -> bool {
        self.needs_redacted_row.get()
    }

    /// Uses the active instance that several rows share, because finding it reads all Instances.
    pub(super) fn with_active_instance(self, active_instance: Arc<OnceLock<ActiveInstance>>) -> Self {
        Self {
            active_instance,
            ..self
        }
    }

    pub(super) fn own_namespace(&self) -> &str {
        self.tables.own_namespace()
    }

    pub(super) fn silences(&self) -> &Silences {
        &self.tables.silences
    }

    pub(super) fn instance_choice(&self) -> &InstanceChoice {
        &self.tables.instance_choice
    }

    pub fn get<K: Indexed>(&self, namespace: &str, name: &str) -> Option<&'a Arc<K>> {
        let row = K::table(self.tables).get(namespace, name);
        self.record(Dependency::Object(Address::new(K::KIND, namespace, name)));
        let redacted = row?.redacted_object().filter(|_| self.is_redacted());
        Some(redacted.unwrap_or(&row?.object))
    }

    /// Like [`Self::get`], for a stored incident or a share.
    pub(super) fn incident(&self, namespace: &str, name: &str) -> Option<AnyIncident<'a>> {
        match self.get::<Issue>(namespace, name) {
            Some(issue) => Some(AnyIncident::Stored(issue)),
            None => Some(Incidents::of_all(self.tables).get(namespace, name)?.incident()),
        }
    }

    /// Returns the plans of an incident. Records no dependency, because a plan names its incident.
    pub(super) fn plans_of(&self, issue: &Issue) -> Vec<&'a RemediationPlan> {
        let of_issue = Selection::default().filter("issue", [issue.name()]);
        let plans = RemediationPlan::table(self.tables).matching(&of_issue);
        let plans = plans.filter(|row| row.namespace() == issue.namespace());
        plans.map(|row| &*row.object).collect()
    }

    /// Returns the name of the post-mortem of an incident, if both have the same readers. Records
    /// no dependency, because a post-mortem names its incident.
    pub(super) fn post_mortem_of(&self, incident: AnyIncident<'_>) -> Option<&'a str> {
        let namespace = incident.namespace();
        let of_issue = Selection::default().filter("issue", [incident.name()]);
        let mut rows = PostMortem::table(self.tables).matching(&of_issue);
        let name = rows.find(|row| row.namespace() == namespace)?.name();
        let readers = self.visibility_of(Kind::PostMortem, namespace, name)?;
        let of_incident = match incident {
            AnyIncident::Stored(issue) => self.visibility_of(Kind::Issue, namespace, issue.name())?,
            AnyIncident::Share(_) => self.visibility_of_share(incident),
        };
        readers.namespaces().eq(of_incident.namespaces()).then_some(name)
    }

    /// Returns the plans for the workloads of a shared incident. `members` are in the order of
    /// their namespaces.
    pub(super) fn plans_of_members(
        &self,
        incident: AnyIncident<'_>,
        members: &[IncidentMember],
    ) -> Vec<&'a RemediationPlan> {
        let mut plans = Vec::new();
        for members in members.chunk_by(|a, b| a.resource.namespace == b.resource.namespace) {
            let workloads = members.iter().map(|it| &it.resource);
            let namespace = members[0].resource.namespace.as_str();
            self.record(Dependency::PlansIn(namespace.into()));
            let in_namespace = Selection::default().filter("namespace", [namespace]);
            // A workload that had an incident before it joined continues the fixes of that.
            let earlier = in_namespace
                .clone()
                .filter("resource", workloads.clone().map(|it| &it.name));
            let earlier = Issue::table(self.tables)
                .matching(&earlier)
                .map(|row| row.name().to_owned());
            // So does a workload of the namespace's own incident about the same change.
            let narrower = in_namespace.clone().filter("resource", [&incident.subject().name]);
            let narrower = Issue::table(self.tables).matching(&narrower).map(|row| &*row.object);
            let roots: Vec<_> = narrower
                .filter(|other| incident.stored().is_some_and(|root| impact::has_joined(other, root)))
                .map(uid)
                .chain([incident.uid()])
                .collect();
            let parts = workloads.flat_map(|it| {
                let workload = ResourceRef::new(&it.kind, namespace, &it.name);
                roots.iter().map(move |root| parts::name_under(root, &workload))
            });
            let selection = in_namespace.filter("issue", parts.chain(earlier));
            plans.extend(
                RemediationPlan::table(self.tables)
                    .matching(&selection)
                    .map(|row| &*row.object),
            );
        }
        plans
    }

    /// Those who see the whole incident do not see its share.
    pub(super) fn visibility_of_share(&self, share: AnyIncident<'_>) -> Visibility {
        let root = self.tables.share_roots.get(share.name());
        let own = root.map(|(_, readers)| Visibility::of_resource(share.subject()).except(readers));
        Visibility::namespace(share.namespace()).and(own.unwrap_or_default())
    }

    /// Returns the title of an incident that Opsdeck has opened, if it has the readers of `object`.
    pub(super) fn issue_title<K: Indexed>(&self, object: &K, issue: &str) -> Option<String> {
        let namespace = object.namespace();
        let found = self.get::<Issue>(namespace, Some(issue).filter(|name| !name.is_empty())?)?;
        opsdeck_domain::incidents::record::origin::cause(found)?;
        let readers = self.visibility_of(K::KIND, namespace, object.name());
        let title = || shorten(&masking::text(&found.spec.description), MAX_TITLE_CHARS);
        (readers == self.visibility_of(Kind::Issue, namespace, issue)).then(title)
    }

    /// Returns the visibility of an object, or None if it is missing. Records no dependency.
    pub(super) fn visibility_of(&self, kind: Kind, namespace: &str, name: &str) -> Option<Visibility> {
        let context = Self::new(self.tables, self.now);
        self.tables.any(kind).compute_visibility(namespace, name, &context)
    }

    /// Returns objects of a kind, newest first. The row is only computed again when the newest
    /// object changes.
    pub fn newest_first<K: Indexed>(&self) -> impl Iterator<Item = &'a Arc<K>> + use<'a, K> {
        self.record(Dependency::Newest(K::KIND));
        K::table(self.tables).iter().map(|row| &row.object)
    }

    /// Returns all objects of a kind, newest first. Any change computes the row again, so use it
    /// only for kinds with few objects.
    pub fn all<K: Indexed>(&self) -> impl Iterator<Item = &'a Arc<K>> + use<'a, K> {
        self.record(Dependency::Any(K::KIND));
        K::table(self.tables).iter().map(|row| &row.object)
    }

    /// Returns the ready Instances. The row is only computed again when one is added or removed.
    pub(super) fn ready_instances(&self) -> impl Iterator<Item = &'a Arc<Instance>> + use<'a> {
        self.record(Dependency::ReadyInstances);
        let instances = Instance::table(self.tables).iter().map(|row| &row.object);
        instances.filter(|instance| is_ready(instance))
    }

    pub(super) fn into_dependencies(self) -> Vec<Dependency> {
        let mut dependencies = self.dependencies.into_inner();
        dependencies.sort_unstable();
        dependencies.dedup();
        dependencies
    }

    fn record(&self, dependency: Dependency) {
        self.dependencies.borrow_mut().push(dependency);
    }
}
