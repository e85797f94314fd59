//! Reads the manifests of `kubectl apply` and Helm on demand, because the watches drop them.
//!
//! Only commands that run with a user's kubeconfig compare them: Helm keeps its manifests in
//! Secrets.

mod descriptions;
mod helm;
pub mod release;

pub use self::descriptions::HelmDescriptions;

use crate::{ObjectWatches, blocking, bounded};
use futures_util::{StreamExt as _, stream};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::{
    Client, Resource as _,
    api::{ApiResource, DynamicObject, ListParams},
    core::{GroupVersion, Request},
    discovery::pinned_kind,
};
use opsdeck_diagnosis::{Cause, Cluster, DNS_NAMESPACE, Diagnosis, Drift, LiveObjects, NamespacedKind, ObjectVersion};
use opsdeck_macros::OpaqueDebug;
use opsdeck_remediation::WorkloadKind;
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hash as _, Hasher as _},
    time::Duration,
};
use tokio::time::{Instant, timeout_at};

pub const MAX_NAMESPACES: usize = 20;
const KINDS: [(&str, &str); 10] = [
    workload(WorkloadKind::DaemonSet),
    workload(WorkloadKind::Deployment),
    workload(WorkloadKind::StatefulSet),
    ("autoscaling/v2", "HorizontalPodAutoscaler"),
    workload(WorkloadKind::CronJob),
    ("networking.k8s.io/v1", "Ingress"),
    ("networking.k8s.io/v1", "NetworkPolicy"),
    ("v1", "ConfigMap"),
    ("v1", "ResourceQuota"),
    ("v1", "Service"),
];
const PAGE_SIZE: u32 = 50;
const MAX_PAGES: usize = 20;
const MAX_LIST_BYTES: usize = 16 << 20;
const MAX_PARALLEL_REQUESTS: usize = 8;
/// Applies to all releases together, and again to all lists.
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// A failed request is repeated after this time.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);

const fn workload(kind: WorkloadKind) -> (&'static str, &'static str) {
    (kind.api_version(), kind.name())
}

/// The differences between the selected objects and their manifests.
#[derive(OpaqueDebug)]
pub struct Manifests {
    client: Client,
    selected: BTreeSet<NamespacedKind>,
    compared: BTreeMap<NamespacedKind, Compared>,
    releases: helm::Releases,
}

struct Compared {
    version: u64,
    at: Instant,
    /// None if the objects could not be read.
    drifts: Option<Vec<Drift>>,
}

impl Manifests {
    pub fn new(watches: &ObjectWatches) -> Self {
        Self::with_client(watches.client())
    }

    pub(crate) fn with_client(client: Client) -> Self {
        Self {
            client,
            selected: BTreeSet::new(),
            compared: BTreeMap::new(),
            releases: helm::Releases::default(),
        }
    }

    /// Selects the built-in kinds in the first [`MAX_NAMESPACES`] distinct namespaces.
    pub fn select<'a>(&mut self, namespaces: impl IntoIterator<Item = &'a str>) {
        let mut seen = BTreeSet::from([""]);
        let distinct = namespaces.into_iter().filter(|name| seen.insert(name));
        let kinds = |namespace| KINDS.map(|(api_version, kind)| kind_in(namespace, api_version, kind));
        self.selected = distinct.take(MAX_NAMESPACES).flat_map(kinds).collect();
    }

    /// Selects what can explain the findings. Returns whether a part of it has not been read yet.
    pub fn follow(&mut self, cluster: &Cluster, diagnosis: &Diagnosis) -> bool {
        let findings = (diagnosis.findings.iter().chain(&diagnosis.unsettled)).filter(|it| it.is_relevant());
        let failing = (findings.clone()).flat_map(|it| [&it.resource].into_iter().chain(&it.affected));
        let dns = findings.clone().find(|it| it.cause == Cause::DNSResolutionFailed);
        let namespaces = failing.clone().map(|object| object.namespace.as_str());
        self.select(dns.map(|_| DNS_NAMESPACE).into_iter().chain(namespaces));

        let failing: BTreeSet<_> = failing.map(|it| (&*it.kind, &*it.namespace, &*it.name)).collect();
        let mut suspects = failing.clone();
        for list in cluster.metadata().filter(|_| !failing.is_empty()) {
            for object in (list.objects).filter(|it| failing.contains(&(list.kind, namespace(it), name(it)))) {
                let owners = object.owner_references.iter().flatten();
                suspects.extend(owners.map(|owner| (&*owner.kind, namespace(object), &*owner.name)));
            }
        }
        for object in &cluster.dynamic_objects {
            let namespace = namespace(&object.metadata);
            let is_suspect = suspects.contains(&(&*object.kind, namespace, name(&object.metadata)));
            if is_suspect && self.selected.iter().any(|kind| kind.namespace == namespace) {
                (self.selected).insert(kind_in(namespace, &object.api_version, &object.kind));
            }
        }
        self.selected.iter().any(|kind| !self.compared.contains_key(kind))
    }

    /// Returns the drifts of the selected kinds. Objects that cannot be read are left out.
    pub async fn drifts(&mut self, cluster: &Cluster, now: Timestamp) -> Vec<Drift> {
        let namespaces: BTreeSet<_> = self.selected.iter().map(|kind| kind.namespace.clone()).collect();
        if self.releases.update(&self.client, cluster, &namespaces, now).await {
            self.compared.clear();
        }
        self.compared.retain(|kind, compared| {
            let is_usable = compared.drifts.is_some() || compared.at.elapsed() < RETRY_INTERVAL;
            is_usable && self.selected.contains(kind) && compared.version == version(cluster, kind)
        });
        let (at, mut reads) = (Instant::now(), Vec::new());
        for kind in self.selected.iter().filter(|kind| !self.compared.contains_key(kind)) {
            let (client, releases) = (&self.client, self.releases.in_namespace(&kind.namespace));
            reads.push(async move {
                let live = timeout_at(at + READ_TIMEOUT, list(client, kind)).await.ok().flatten();
                let (version, drifts) = (version(cluster, kind), live.map(|it| it.drifts(&releases, cluster)));
                (kind.clone(), Compared { version, at, drifts })
            });
        }
        let read: Vec<_> = stream::iter(reads)
            .buffer_unordered(MAX_PARALLEL_REQUESTS)
            .collect()
            .await;
        self.compared.extend(read);
        let drifts = self.compared.values().filter_map(|compared| compared.drifts.clone());
        drifts.flatten().collect()
    }
}

/// Returns a number that changes with the specification of any watched object of a kind.
fn version(cluster: &Cluster, of: &NamespacedKind) -> u64 {
    let built_in = (cluster.metadata().filter(|list| list.kind == of.kind)).flat_map(|list| list.objects);
    let config_maps = cluster.config_maps.iter().filter(|_| of.kind == "ConfigMap");
    let custom = cluster.dynamic_objects.iter().filter(|object| object.kind == of.kind);
    let objects = (built_in.chain(config_maps.map(|it| &**it))).chain(custom.map(|it| &it.metadata));
    let mut hasher = DefaultHasher::new();
    cluster.autoscalers.len().hash(&mut hasher);
    for object in objects.filter(|object| namespace(object) == of.namespace) {
        let version = object.resource_version.as_ref().filter(|_| object.generation.is_none());
        let created = object.creation_timestamp.as_ref().map(|time| time.0);
        (&object.name, created, object.generation, version).hash(&mut hasher);
    }
    hasher.finish()
}

async fn list<'a>(client: &Client, of: &'a NamespacedKind) -> Option<LiveObjects<'a>> {
    let kind = of.api_version.parse::<GroupVersion>().ok()?.with_kind(&of.kind);
    let resource = match KINDS.contains(&(&*of.api_version, &*of.kind)) {
        true => ApiResource::from_gvk(&kind),
        false => pinned_kind(client, &kind).await.ok()?.0,
    };
    let request = Request::new(DynamicObject::url_path(&resource, Some(&of.namespace)));
    let (mut params, mut objects, mut bytes) = (ListParams::default().limit(PAGE_SIZE), Vec::new(), 0);
    let (mut room, mut has_gap) = (bounded::MAX_LIST_VALUES, false);
    for _ in 0..MAX_PAGES {
        let json = bounded::fetch(client, request.list(&params).ok()?, READ_TIMEOUT)
            .await
            .ok()?;
        let page = blocking::run(|| bounded::page(&json, &mut room)).ok()?;
        for mut object in page.objects {
            // The items of built-in lists have no type.
            let types = [("apiVersion", &of.api_version), ("kind", &of.kind)];
            (object.as_object_mut()?).extend(types.map(|(field, value)| (field.to_owned(), value.as_str().into())));
            objects.push(ObjectVersion::new(object)?);
        }
        has_gap |= page.exceeded.is_some();
        params.continue_token = Some(page.next_page).filter(|token| !token.is_empty());
        bytes += json.len();
        if params.continue_token.is_none() || bytes > MAX_LIST_BYTES {
            break;
        }
    }
    let is_complete = params.continue_token.is_none() && !has_gap;
    Some(LiveObjects {
        of,
        objects,
        is_complete,
    })
}

fn kind_in(namespace: &str, api_version: &str, kind: &str) -> NamespacedKind {
    NamespacedKind {
        namespace: namespace.into(),
        api_version: api_version.into(),
        kind: kind.into(),
    }
}

fn namespace(object: &ObjectMeta) -> &str {
    object.namespace.as_deref().unwrap_or_default()
}

fn name(object: &ObjectMeta) -> &str {
    object.name.as_deref().unwrap_or_default()
}
