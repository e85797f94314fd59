//! The objects of a cluster that the rules read.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
    ops::Deref,
    sync::{Arc, OnceLock},
};

use k8s_openapi::{
    ListableResource, Metadata,
    api::{
        apps::v1::{ControllerRevision, DaemonSet, Deployment, StatefulSet},
        autoscaling::v2::HorizontalPodAutoscaler,
        batch::v1::{CronJob, Job},
        core::v1::{
            Namespace, Node, PersistentVolume, PersistentVolumeClaim, ReplicationController, ResourceQuota, Service,
            ServiceAccount,
        },
        networking::v1::{Ingress, IngressClass, NetworkPolicy},
        policy::v1::PodDisruptionBudget,
        storage::v1::StorageClass,
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use opsdeck_resources::built_in::Json;

use super::{
    credentials::{ConfigCredentials, CredentialCache},
    dynamic::DynamicObject,
    lean::{Event, Pod, ReplicaSet},
    logs::Logs,
    metadata::{controller, name, namespace, namespaced_name},
    old_revision::OldRevision,
    past::Past,
    revisions::{old_revision, trim_controller_revision},
    sources::{SourceState, Unread},
    trim::{trim_event, trim_metadata_of, trim_node, trim_pod, trim_replica_set},
    webhooks::Webhooks,
};
use crate::{
    logs::LogRules,
    model::{Change, Drift, ResourceRef, note::Note},
    signals::{LogCounts, Signals},
};

/// A kind of objects that the rules read.
pub trait BuiltInKind:
    ListableResource + Metadata<Ty = ObjectMeta> + Clone + Debug + Json + Send + Sync + 'static
{
    const IS_NAMESPACED: bool;

    fn list(cluster: &Cluster) -> &ObjectList<Self>;
    fn list_mut(cluster: &mut Cluster) -> &mut ObjectList<Self>;

    /// Removes fields that no rule reads.
    fn trim(&mut self) {
        trim_metadata_of(Self::KIND, self.metadata_mut());
    }

    /// Returns an item of [`Cluster::old_replica_sets`] that can replace a trimmed object.
    fn to_old_revision(&self) -> Option<OldRevision> {
        None
    }
}

/// The metadata of the objects of one kind.
#[expect(missing_debug_implementations, reason = "contains an iterator")]
pub struct MetadataList<'a> {
    pub kind: &'static str,
    pub plural: &'static str,
    /// False if the objects could not be read.
    pub is_known: bool,
    pub objects: Box<dyn ExactSizeIterator<Item = &'a ObjectMeta> + 'a>,
}

impl<'a> MetadataList<'a> {
    fn of<K: BuiltInKind>(list: &'a ObjectList<K>) -> Self {
        Self {
            kind: K::KIND,
            plural: K::URL_PATH_SEGMENT,
            is_known: list.is_known(),
            objects: Box::new(list.objects.iter().map(|object| object.metadata())),
        }
    }
}

/// An operation for each kind.
pub trait Visitor {
    fn visit<K: BuiltInKind>(&mut self);
}

/// Defines [`Cluster`] and [`visit_kinds`] from the list of kinds.
macro_rules! kinds {
    ($(namespaced: $is_namespaced:literal {
        $($field:ident: $kind:ident $(, $trim:ident $(, $to_old_revision:ident)?)?;)*
    })*) => {
        /// Objects of a cluster.
        #[derive(Clone, Debug, Default)]
        pub struct Cluster {
            $($(pub $field: ObjectList<$kind>,)*)*
            /// ReplicaSets without pods that are not in `replica_sets`.
            pub old_replica_sets: ObjectList<OldRevision>,
            /// The metadata of the Secrets. Their values are never read.
            pub secrets: ObjectList<ObjectMeta>,
            /// The metadata of the ConfigMaps.
            pub config_maps: ObjectList<ObjectMeta>,
            /// Objects of all other kinds. The absence of an object here proves nothing.
            pub dynamic_objects: Vec<Arc<DynamicObject>>,
            /// The untrimmed objects of a recording as JSON text, for agents. No rule reads them.
            pub whole_objects: Arc<BTreeMap<ResourceRef, String>>,
            /// The namespaces in which the user may not read logs.
            pub refused_logs: BTreeSet<String>,
            /// Changes that watches have seen, oldest first.
            pub observed_changes: Vec<Change>,
            /// The notes that watches have seen in new annotations and new ConfigMaps.
            pub observed_notes: Vec<Note>,
            /// The objects that differ from a good state, the most reliable source first.
            pub drifts: Vec<Drift>,
            /// True if only the one who has read the objects sees the findings, and no tenant.
            pub is_private: bool,
            /// True for recordings that do not tell when they were made. Problems in them can be
            /// older than they seem.
            pub time_is_lower_limit: bool,
            /// True if kube-system is not selected, and only its DNS was read.
            pub dns_is_context: bool,
            /// Only a server reads the webhook configurations.
            pub webhooks: Vec<Arc<Webhooks>>,
            pub past: Arc<Past>,
            pub logs: Logs,
            pub log_rules: LogRules,
            /// The label that names the owners of objects. None for the default.
            pub owner_label: Option<String>,
            pub signals: Signals,
            /// The reason why series of Prometheus are missing.
            pub unread_metrics: Option<Unread>,
            pub log_counts: LogCounts,
            /// The hosts that each ConfigMap names.
            pub config_hosts: BTreeMap<ResourceRef, Vec<String>>,
            pub config_credentials: Vec<Arc<ConfigCredentials>>,
            pub credential_cache: CredentialCache,
        }

        $($(impl BuiltInKind for $kind {
            const IS_NAMESPACED: bool = $is_namespaced;

            fn list(cluster: &Cluster) -> &ObjectList<Self> {
                &cluster.$field
            }
            fn list_mut(cluster: &mut Cluster) -> &mut ObjectList<Self> {
                &mut cluster.$field
            }
            $(fn trim(&mut self) {
                trim_metadata_of(stringify!($kind), &mut self.metadata);
                $trim(self);
            }
            $(fn to_old_revision(&self) -> Option<OldRevision> {
                $to_old_revision(self).as_ref().map(OldRevision::new)
            })?)?
        })*)*

        impl Cluster {
            /// Returns the objects of some namespaces, with all Services that they can call.
            pub(crate) fn objects_in(&self, namespaces: &BTreeSet<&str>) -> Self {
                let mut part = Self::default();
                for namespace in namespaces {
                    $($(part.$field.extend(self.$field.shared_in(namespace).cloned());)*)*
                    part.old_replica_sets.extend(self.old_replica_sets.revisions_in(namespace).cloned());
                }
                let is_selected = |object: &ResourceRef| namespaces.contains(object.namespace.as_str());
                let hosts = self.config_hosts.iter().filter(|(object, _)| is_selected(object));
                let custom = self.dynamic_objects.iter().filter(|it| namespaces.contains(namespace(&it.metadata)));
                Self {
                    config_hosts: hosts.map(|(object, hosts)| (object.clone(), hosts.clone())).collect(),
                    dynamic_objects: custom.cloned().collect(),
                    services: self.services.clone(),
                    past: self.past.clone(),
                    ..part
                }
            }

            /// Returns the metadata of an object of a built-in kind.
            pub fn find_metadata(&self, resource: &ResourceRef) -> Option<&ObjectMeta> {
                None$($(.or_else(|| self.$field.find(resource).map(|object| &object.metadata)))*)*
            }

            /// Returns the metadata of the built-in kinds, except for events, which only explain
            /// problems.
            pub fn metadata(&self) -> impl Iterator<Item = MetadataList<'_>> {
                let lists = [$($(MetadataList::of(&self.$field),)*)*];
                lists.into_iter().filter(|list| list.kind != "Event")
            }
        }

        /// Calls the visitor for each kind.
        pub fn visit_kinds(visitor: &mut impl Visitor) {
            $($(visitor.visit::<$kind>();)*)*
        }
    };
}

kinds! {
    namespaced: true {
        pods: Pod, trim_pod;
        events: Event, trim_event;
        services: Service;
        persistent_volume_claims: PersistentVolumeClaim;
        resource_quotas: ResourceQuota;
        service_accounts: ServiceAccount;
        deployments: Deployment;
        replica_sets: ReplicaSet, trim_replica_set, old_revision;
        stateful_sets: StatefulSet;
        daemon_sets: DaemonSet;
        controller_revisions: ControllerRevision, trim_controller_revision;
        jobs: Job;
        cron_jobs: CronJob;
        autoscalers: HorizontalPodAutoscaler;
        disruption_budgets: PodDisruptionBudget;
        ingresses: Ingress;
        network_policies: NetworkPolicy;
        replication_controllers: ReplicationController;
    }
    namespaced: false {
        nodes: Node, trim_node;
        namespaces: Namespace;
        persistent_volumes: PersistentVolume;
        ingress_classes: IngressClass;
        storage_classes: StorageClass;
    }
}

impl Cluster {
    /// Returns the metadata of an object of any kind, also of a ConfigMap or a custom resource.
    pub(crate) fn metadata_of(&self, object: &ResourceRef) -> Option<&ObjectMeta> {
        let configs = match object.kind.as_str() {
            _ if !object.group.is_empty() => {
                let mut same_kind = self.dynamic_objects.iter().filter(|it| it.kind == object.kind);
                return same_kind.find(|it| it.resource() == *object).map(|it| &it.metadata);
            }
            "ConfigMap" => &self.config_maps,
            "Secret" => &self.secrets,
            _ => return self.find_metadata(object),
        };
        let mut all = configs.iter().map(|it| &**it);
        all.find(|it| namespaced_name(it) == (object.namespace.as_str(), object.name.as_str()))
    }

    /// Notes that this is a part of a cluster, which lacks the objects of all other namespaces.
    pub fn limit_to(&mut self, namespaces: BTreeSet<String>) {
        self.services.only_namespaces = Some(namespaces);
    }

    pub fn covers(&self, namespace: &str) -> bool {
        self.services.covers(namespace)
    }

    /// Returns the events, without those that one namespace has written about another one.
    pub(crate) fn trusted_events(&self) -> impl Iterator<Item = &Event> {
        let events = self.events.iter().map(|event| &**event);
        events.filter(|event| !super::event::is_foreign(event))
    }

    /// Returns the objects of one namespace, and those without a namespace.
    pub(crate) fn namespace_part(&self, wanted: &str) -> Self {
        let mut part = self.objects_in(&BTreeSet::from(["", wanted]));
        part.services = ObjectList::default();
        part.services.extend(self.services.shared_in(wanted).cloned());
        part
    }

    /// Returns the autoscalers that have a workload as their target.
    pub(crate) fn autoscalers_of(&self, workload: &ResourceRef) -> impl Iterator<Item = &HorizontalPodAutoscaler> {
        self.autoscalers.in_namespace(&workload.namespace).filter(|autoscaler| {
            let target = autoscaler.spec.as_ref().map(|spec| &spec.scale_target_ref);
            target.is_some_and(|target| target.kind == workload.kind && target.name == workload.name)
        })
    }
}

/// The objects of one kind. Rules that need a complete list check [`ObjectList::is_known`].
#[derive(Clone, Debug)]
pub struct ObjectList<K> {
    objects: Vec<Arc<K>>,
    unread: Option<Unread>,
    /// Namespaces of which the list can lack objects.
    incomplete_namespaces: BTreeSet<String>,
    only_namespaces: Option<BTreeSet<String>>,
    /// The lists of watches are sorted by namespace and name, which allows a binary search.
    is_sorted: OnceLock<bool>,
}

impl<K> ObjectList<K> {
    /// Returns false if the objects could not be read. A recording can still have some of them.
    pub fn is_known(&self) -> bool {
        self.unread.is_none()
    }

    /// Returns the state of the list as a source of evidence about a namespace.
    pub fn state_in(&self, namespace: &str) -> SourceState {
        match self.unread {
            Some(why) => SourceState::NotRead(why),
            None if !self.is_known_in(namespace) => SourceState::NotRead(Unread::NotRecorded),
            None if self.objects.is_empty() => SourceState::Empty,
            None => SourceState::Read,
        }
    }

    /// Returns whether the list has all objects of a namespace.
    pub fn is_known_in(&self, namespace: &str) -> bool {
        self.is_known() && !self.incomplete_namespaces.contains(namespace) && self.covers(namespace)
    }

    fn covers(&self, namespace: &str) -> bool {
        self.only_namespaces
            .as_ref()
            .is_none_or(|only| only.contains(namespace))
    }

    /// Notes that objects can be missing in one namespace, or in all.
    pub fn mark_incomplete(&mut self, namespace: Option<&str>) {
        match namespace {
            Some(namespace) => self.incomplete_namespaces.extend([namespace.to_owned()]),
            None => self.mark_unread(Unread::NotRecorded),
        }
    }

    pub fn mark_unread(&mut self, why: Unread) {
        self.unread = Some(why);
    }

    pub fn retain(&mut self, keep: impl Fn(&K) -> bool) {
        self.objects.retain(|object| keep(object));
    }

    /// Adds objects. Afterwards the list is known, even if it is empty.
    pub fn extend(&mut self, objects: impl IntoIterator<Item = Arc<K>>) {
        self.unread = None;
        self.is_sorted.take();
        self.objects.extend(objects);
    }
}

impl<K: BuiltInKind> ObjectList<K> {
    pub fn in_namespace(&self, wanted: &str) -> impl Iterator<Item = &K> {
        self.shared_in(wanted).map(|object| &**object)
    }

    /// Returns the objects with the name of a controller of `owned`.
    pub(crate) fn controllers_of<O: BuiltInKind>(&self, owned: &ObjectList<O>) -> Self {
        let owned = owned.objects.iter().map(|it| it.metadata());
        let wanted = BTreeSet::from_iter(owned.filter_map(|it| Some((namespace(it), &*controller(it)?.name))));
        let mut list = self.clone();
        list.retain(|it| wanted.contains(&(namespace(it.metadata()), name(it.metadata()))));
        list
    }

    pub(crate) fn shared_in(&self, wanted: &str) -> impl Iterator<Item = &Arc<K>> {
        let mut objects = &self.objects[..];
        if self.has_order() {
            objects = &objects[objects.partition_point(|it| namespace(it.metadata()) < wanted)..];
            objects = &objects[..objects.partition_point(|it| namespace(it.metadata()) == wanted)];
        }
        objects
            .iter()
            .filter(move |object| namespace(object.metadata()) == wanted)
    }

    fn has_order(&self) -> bool {
        *self
            .is_sorted
            .get_or_init(|| self.objects.is_sorted_by_key(|it| namespaced_name(it.metadata())))
    }

    /// Returns None if the list is of another kind than the resource.
    pub fn find(&self, resource: &ResourceRef) -> Option<&K> {
        if resource.kind != K::KIND || !resource.group.is_empty() {
            return None;
        }
        if self.has_order() {
            let key = (resource.namespace.as_str(), resource.name.as_str());
            let position = self
                .objects
                .binary_search_by(|it| namespaced_name(it.metadata()).cmp(&key));
            return Some(&*self.objects[position.ok()?]);
        }
        let mut objects = self.in_namespace(&resource.namespace);
        objects.find(|object| name(object.metadata()) == resource.name)
    }
}

impl ObjectList<OldRevision> {
    pub(crate) fn revisions_in(&self, wanted: &str) -> impl Iterator<Item = &Arc<OldRevision>> {
        let mut revisions = &self.objects[..];
        let has_order = || self.objects.is_sorted_by_key(|it| &it.workload.namespace);
        if *self.is_sorted.get_or_init(has_order) {
            revisions = &revisions[revisions.partition_point(|it| it.workload.namespace.as_str() < wanted)..];
            revisions = &revisions[..revisions.partition_point(|it| it.workload.namespace == wanted)];
        }
        revisions.iter().filter(move |it| it.workload.namespace == wanted)
    }
}

impl<K> Default for ObjectList<K> {
    fn default() -> Self {
        Self {
            objects: Vec::new(),
            unread: Some(Unread::NotRecorded),
            incomplete_namespaces: BTreeSet::new(),
            only_namespaces: None,
            is_sorted: OnceLock::new(),
        }
    }
}

impl<K> Deref for ObjectList<K> {
    type Target = [Arc<K>];

    fn deref(&self) -> &[Arc<K>] {
        &self.objects
    }
}
