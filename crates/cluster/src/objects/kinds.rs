//! Starts the lists of each kind, and copies their objects into a [`Cluster`].

use super::{
    freshness::Freshness,
    list::{Handling, List, ListState, Objects, ReadMode, Reader},
    parsed::{AnyObject, Kept, Trimmed},
    source::Source,
};
use crate::client::prefetch::with_prefetch;
use k8s_openapi::{
    api::{
        admissionregistration::v1::{MutatingWebhookConfiguration, ValidatingWebhookConfiguration},
        apps::v1::Deployment,
        core::v1::{ConfigMap, LimitRange, Secret, Service},
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
    kube_aggregator::pkg::apis::apiregistration::v1::APIService,
};
use kube::{
    Resource,
    api::{ApiResource, DynamicObject},
    core::PartialObjectMeta,
};
use opsdeck_diagnosis::{
    BuiltInKind, Cluster, ConfigCredentials, DNS_LABEL, DNS_NAMESPACE, ObjectList, ObjectVersion, SummarizedObject,
    Unread, Visitor, Webhooks,
    lean::{Pod, ReplicaSet},
    shrink_config_metadata, trim_config_metadata, visit_kinds,
};
use serde_json::json;
use std::{any::Any, collections::BTreeSet, sync::Arc};
use tokio::{sync::watch, task::JoinSet};

/// kube holds three copies of a response while it parses it, and a pod has about 10 kB.
const PAGE_SIZE: u32 = 250;
/// Custom resources can be large, such as the reports of vulnerability scanners.
const CUSTOM_PAGE_SIZE: u32 = 100;
/// A ConfigMap can have 1 MiB.
const WHOLE_PAGE_SIZE: u32 = 25;

/// The lists of one kind: one for each selected namespace. They end on drop.
pub(super) struct WatchedKind {
    pub(super) kind: String,
    pub(super) plural: String,
    freshness: Vec<Freshness>,
    states: Vec<watch::Receiver<ListState>>,
    copy_to: Box<CopyObjects>,
    _tasks: JoinSet<()>,
}

/// Copies the objects, or those of some namespaces. The last argument tells why any are missing.
type CopyObjects = dyn Fn(&mut Cluster, Option<&BTreeSet<String>>, Option<Unread>) + Send + Sync;

/// Starts the lists of the kinds that the rules have types for.
pub(super) fn required(reader: &Arc<Reader>) -> Vec<WatchedKind> {
    let mut starter = RequiredStarter {
        reader,
        kinds: Vec::new(),
    };
    visit_kinds(&mut starter);
    starter.kinds
}

/// Starts the lists of the other built-in kinds.
pub(super) fn optional(reader: &Arc<Reader>) -> Vec<WatchedKind> {
    let config_maps = match reader.mode {
        ReadMode::Remember => whole::<ConfigMap>(reader, |cluster, objects, unread| {
            cluster
                .config_credentials
                .extend(objects.iter().filter_map(|it| it.1.clone()));
            add_to(
                &mut cluster.config_maps,
                objects.iter().map(|it| it.0.clone()).collect(),
                unread,
            );
        }),
        _ => metadata_only::<ConfigMap>(reader, |cluster| &mut cluster.config_maps),
    };
    vec![
        metadata_only::<Secret>(reader, |cluster| &mut cluster.secrets),
        config_maps,
        dynamic(reader, &ApiResource::erase::<APIService>(&()), false),
    ]
}

/// Starts the lists of the kinds that only a server reads. Their changes can explain a problem.
pub(super) fn server_only(reader: &Arc<Reader>) -> Vec<WatchedKind> {
    if reader.mode != ReadMode::Remember {
        return Vec::new();
    }
    vec![
        whole::<LimitRange>(reader, |_, _, _| {}),
        webhooks::<MutatingWebhookConfiguration>(reader),
        webhooks::<ValidatingWebhookConfiguration>(reader),
    ]
}

fn webhooks<K: Resource<DynamicType = ()>>(reader: &Arc<Reader>) -> WatchedKind {
    let kind = K::kind(&()).into_owned();
    let handling = Handling {
        is_optional: true,
        page_size: WHOLE_PAGE_SIZE,
        events: Box::new(Source::events),
        convert: Box::new(move |object: DynamicObject| {
            Webhooks::new(
                &kind,
                &object.metadata.name.unwrap_or_default(),
                &object.data["webhooks"],
            )
        }),
        shrink: |_, _| {},
        // The manifest has all that is kept.
        content: |_| json!({}),
        for_journal: |object| serde_json::to_value(object).ok(),
    };
    WatchedKind::start(
        reader,
        &ApiResource::erase::<K>(&()),
        false,
        handling,
        |cluster, objects, _| {
            cluster.webhooks.extend(objects);
        },
    )
}

type Config = (Arc<ObjectMeta>, Option<Arc<ConfigCredentials>>);

/// Reads whole objects for the journal, and keeps their metadata and credentials.
fn whole<K: Resource<DynamicType = ()>>(
    reader: &Arc<Reader>,
    add: fn(&mut Cluster, Vec<Arc<Config>>, Option<Unread>),
) -> WatchedKind {
    let handling = Handling {
        is_optional: true,
        page_size: WHOLE_PAGE_SIZE,
        events: Box::new(Source::events),
        convert: Box::new(|mut object: DynamicObject| {
            trim_config_metadata(&mut object.metadata);
            let credentials = ConfigCredentials::new(object.metadata.namespace.as_deref(), &object.data["data"]);
            (Arc::new(object.metadata), credentials)
        }),
        shrink: |(metadata, _): &mut Config, _| shrink_config_metadata(Arc::make_mut(metadata)),
        content: |(metadata, _): &Config| json!({ "metadata": metadata }),
        for_journal: |object| serde_json::to_value(object).ok(),
    };
    WatchedKind::start(reader, &ApiResource::erase::<K>(&()), true, handling, add)
}

/// Starts the lists of the objects of the cluster DNS. Its ConfigMaps often have no label.
pub(super) fn cluster_dns(main: &Reader) -> Vec<WatchedKind> {
    let reader = |label_selector| {
        let mut reader = Reader::new(main.client.clone(), vec![DNS_NAMESPACE.into()], main.mode);
        reader.label_selector = label_selector;
        Arc::new(reader)
    };
    let labeled = reader(Some(format!("{}={}", DNS_LABEL.0, DNS_LABEL.1)));
    let mut starter = RequiredStarter {
        reader: &labeled,
        kinds: vec![metadata_only::<ConfigMap>(&reader(None), |cluster| {
            &mut cluster.config_maps
        })],
    };
    starter.visit::<Service>();
    starter.visit::<Deployment>();
    starter.visit::<ReplicaSet>();
    starter.visit::<Pod>();
    starter.kinds
}

/// Starts the lists of a kind without a Rust type.
pub(super) fn dynamic(reader: &Arc<Reader>, resource: &ApiResource, is_namespaced: bool) -> WatchedKind {
    let (api_version, kind) = (resource.api_version.clone(), resource.kind.clone());
    let handling = Handling {
        is_optional: true,
        page_size: CUSTOM_PAGE_SIZE,
        events: Box::new(|source, config| source.limited_events(config, AnyObject::parse)),
        convert: Box::new(move |AnyObject(mut object): AnyObject| {
            // The items of built-in lists have no type.
            object.api_version.clone_from(&api_version);
            object.kind.clone_from(&kind);
            object.trim();
            object
        }),
        shrink: |_, _| {},
        content: |object| json!(SummarizedObject::from(object)),
        for_journal: |AnyObject(it)| {
            it.spec
                .is_object()
                .then(|| json!({"metadata": it.metadata, "spec": it.spec}))
        },
    };
    WatchedKind::start(reader, resource, is_namespaced, handling, |cluster, objects, _| {
        cluster.dynamic_objects.extend(objects);
    })
}

/// The type `PartialObjectMeta` makes kube ask for the metadata, with no fallback to the object.
fn metadata_only<K: Resource<DynamicType = ()>>(
    reader: &Arc<Reader>,
    list: fn(&mut Cluster) -> &mut ObjectList<ObjectMeta>,
) -> WatchedKind {
    let handling = Handling {
        is_optional: true,
        page_size: PAGE_SIZE,
        events: Box::new(Source::events),
        convert: Box::new(|mut object: PartialObjectMeta| {
            trim_config_metadata(&mut object.metadata);
            object.metadata
        }),
        shrink: |metadata, _| shrink_config_metadata(metadata),
        content: |metadata| json!({ "metadata": metadata }),
        for_journal: |object| (K::kind(&()) == "Secret").then(|| json!({"metadata": object.metadata})),
    };
    let add = move |cluster: &mut Cluster, objects, unread| add_to(list(cluster), objects, unread);
    WatchedKind::start(reader, &ApiResource::erase::<K>(&()), true, handling, add)
}

fn add_to<S>(list: &mut ObjectList<S>, objects: Vec<Arc<S>>, unread: Option<Unread>) {
    list.extend(objects);
    if let Some(why) = unread {
        list.mark_unread(why);
    }
}

// === impl WatchedKind ===

impl WatchedKind {
    fn start<K, S>(
        reader: &Arc<Reader>,
        resource: &ApiResource,
        is_namespaced: bool,
        handling: Handling<K, S>,
        add: impl Fn(&mut Cluster, Vec<Arc<S>>, Option<Unread>) + Send + Sync + 'static,
    ) -> Self
    where
        K: Resource + Send + Sync + 'static,
        S: Send + Sync + 'static,
    {
        let namespaces = if is_namespaced && !reader.namespaces.is_empty() {
            reader.namespaces.iter().cloned().map(Some).collect()
        } else {
            vec![None]
        };
        let handling = Arc::new(handling);
        let (mut states, mut stores, mut tasks) = (Vec::new(), Vec::new(), JoinSet::new());
        let mut freshness_of_lists = Vec::new();
        for namespace in namespaces {
            let metadata = json!({"namespace": namespace});
            let unnamed = json!({"apiVersion": resource.api_version, "kind": resource.kind, "metadata": metadata});
            let tracked = ObjectVersion::new(unnamed).filter(|_| reader.mode != ReadMode::Once);
            let freshness = Freshness::default();
            let client = match reader.mode {
                ReadMode::Once if handling.is_optional => reader.client.clone(),
                ReadMode::Once => with_prefetch(reader.client.clone()),
                ReadMode::Watch | ReadMode::Remember => freshness.observe(reader.client.clone()),
            };
            let list = List {
                reader: reader.clone(),
                source: Source {
                    client,
                    resource: resource.clone(),
                    namespace,
                },
                in_journal: tracked.map(|unnamed| unnamed.resource),
                handling: handling.clone(),
                state: watch::Sender::new(ListState::Pending),
                freshness: freshness.clone(),
                objects: watch::Sender::new(Objects::new()),
            };
            freshness_of_lists.push(freshness);
            states.push(list.state.subscribe());
            stores.push(list.objects.subscribe());
            tasks.spawn(list.run());
        }
        let is_in_all_parts = !is_namespaced && !handling.is_optional;
        let copy_to = move |cluster: &mut Cluster, only: Option<&BTreeSet<String>>, unread: Option<Unread>| {
            let only = only.filter(|_| !is_in_all_parts);
            let mut objects = Vec::new();
            for store in &stores {
                let store = store.borrow();
                if only.is_none() {
                    objects.extend(store.values().map(|stored| stored.object.clone()));
                }
                for name in only.into_iter().flatten() {
                    let later = store.range((name.clone(), String::new())..);
                    let selected = later.take_while(|((namespace, _), _)| namespace == name);
                    objects.extend(selected.map(|(_, stored)| stored.object.clone()));
                }
            }
            add(cluster, objects, unread);
        };
        Self {
            kind: resource.kind.clone(),
            plural: resource.plural.clone(),
            freshness: freshness_of_lists,
            states,
            copy_to: Box::new(copy_to),
            _tasks: tasks,
        }
    }

    fn states(&self) -> impl Iterator<Item = ListState> {
        self.states.iter().map(|state| state.borrow().clone())
    }

    /// Returns a receiver of the state of each list.
    pub(super) fn state_changes(&self) -> impl Iterator<Item = watch::Receiver<ListState>> {
        self.states.iter().cloned()
    }

    /// Returns `Listed` only if the lists of all namespaces are complete.
    pub(super) fn state(&self) -> ListState {
        let incomplete = self.states().filter(|state| *state != ListState::Listed);
        let worst = incomplete.max_by_key(|state| *state == ListState::Forbidden);
        worst.unwrap_or(ListState::Listed)
    }

    pub(super) fn is_current(&self) -> bool {
        self.freshness.iter().all(Freshness::is_current)
    }

    pub(super) fn is_pending(&self) -> bool {
        self.states().any(|state| state == ListState::Pending)
    }

    pub(super) fn failure(&self) -> Option<String> {
        self.states().find_map(|state| match state {
            ListState::Failed(cause) => Some(cause),
            _ => None,
        })
    }

    pub(super) fn copy_to(&self, cluster: &mut Cluster, only: Option<&BTreeSet<String>>) {
        let unread = match self.state() {
            ListState::Listed => None,
            ListState::Forbidden => Some(Unread::Forbidden),
            _ => Some(Unread::Failed),
        };
        (self.copy_to)(cluster, only, unread);
    }
}

// === impl RequiredStarter ===

struct RequiredStarter<'a> {
    reader: &'a Arc<Reader>,
    kinds: Vec<WatchedKind>,
}

impl Visitor for RequiredStarter<'_> {
    fn visit<K: BuiltInKind>(&mut self) {
        let resource = ApiResource::erase::<K>(&());
        let kind = built_in(
            self.reader,
            &resource,
            K::IS_NAMESPACED,
            Trimmed::parse::<K>,
            add_objects::<K>,
        );
        self.kinds.push(kind);
    }
}

type SharedObject = Arc<dyn Any + Send + Sync>;

/// Starts the lists of a kind that has a Rust type. Only `parse` and `add` know that type.
fn built_in(
    reader: &Arc<Reader>,
    resource: &ApiResource,
    is_namespaced: bool,
    parse: fn(&str) -> serde_json::Result<Trimmed>,
    add: fn(&mut Cluster, Vec<SharedObject>, Option<Unread>),
) -> WatchedKind {
    let handling = Handling {
        is_optional: false,
        page_size: PAGE_SIZE,
        events: Box::new(move |source, config| source.limited_events(config, parse)),
        convert: Box::new(Kept::new),
        shrink: Kept::shrink,
        content: Kept::to_value,
        for_journal: Trimmed::for_journal,
    };
    WatchedKind::start(
        reader,
        resource,
        is_namespaced,
        handling,
        move |cluster, kept, unread| {
            let mut objects: Vec<SharedObject> = Vec::new();
            for kept in kept {
                match &*kept {
                    Kept::Object(object) => objects.push(object.clone()),
                    Kept::OldRevision(revision) => cluster.old_replica_sets.extend([revision.copy()]),
                }
            }
            add(cluster, objects, unread);
        },
    )
}

fn add_objects<K: BuiltInKind>(cluster: &mut Cluster, objects: Vec<SharedObject>, unread: Option<Unread>) {
    let mut typed = Vec::with_capacity(objects.len());
    for object in objects {
        typed.push(object.downcast().expect("a list has only objects of its kind"));
    }
    add_to(K::list_mut(cluster), typed, unread);
}
