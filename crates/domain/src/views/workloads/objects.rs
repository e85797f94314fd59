//! Selects objects of any kind, and shows them to a caller.

use super::{
    manifest::{KnownObject, whole_object},
    mask::mask,
};
use crate::{
    formats::{
        kind_names::names_kind,
        text::{printable, shorten},
    },
    masking::UnmaskedObject,
};
use opsdeck_api::{Phrase, access::Scope, investigation::IncidentObjects, phrase};
use opsdeck_diagnosis::{BuiltInKind, Cluster, ResourceRef, SummarizedObject, Visitor, visit_kinds};
use opsdeck_resources::ObjectMeta;
use serde_json::{Value, json};
use std::{cmp::Reverse, collections::BTreeSet};

const PAGE_SIZE: usize = 100;
const MAX_EVENT_CHARS: usize = 300;
const MAX_NAMED_KINDS: usize = 60;
const MAX_MANIFEST_BYTES: usize = 60_000;
/// The characters of a text, the items of a list and the depth that are kept of a large object.
const CUTS: [(usize, usize, usize); 4] = [(30_000, 500, 30), (3000, 100, 12), (300, 20, 6), (100, 10, 2)];
/// These kinds would fill a list of all objects.
const ONLY_ON_REQUEST: [&str; 2] = ["ControllerRevision", "ReplicaSet"];

pub const NEEDS_SETTING: &str = "Other kinds, the values of ConfigMaps and namespaces without an open incident need \
    --read-objects (readObjects.enabled in the Helm chart), or `opsdeck mcp` without --incidents-only.";
const INCOMPLETE: &str = "Opsdeck has not read all objects of this kind, so some can be missing.";
const SUMMARIZED: &str = "This copy has only a summary of the status.";
const CUT: &str = "Long texts, long lists and deep members are cut, because the object is very large.";

/// The objects that a caller asks for, and those that it may read.
#[derive(Clone, Debug)]
pub struct Search {
    /// Does not apply to kinds without namespaces.
    pub namespace: Option<String>,
    /// A name that kubectl takes, such as `svc` or `certificates.cert-manager.io`.
    pub kind: Option<String>,
    /// For events, the name of the object that they are about.
    pub name: Option<String>,
    /// Counts from 1.
    pub page: usize,
    pub scope: Scope,
    /// The namespaces to which Opsdeck is limited. An empty list stands for all.
    pub watched: Vec<String>,
    /// False limits the search to the trimmed objects of the namespaced built-in kinds.
    pub reads_all: bool,
}

impl Search {
    /// Returns whether the caller may read a kind in a namespace. The empty name stands for the
    /// whole cluster.
    pub fn may_read(&self, kind: &str, namespace: &str) -> bool {
        // Volumes, bindings and other kinds without a namespace tell of all namespaces.
        let is_watched = self.watched.is_empty()
            || self.watched.iter().any(|name| name == namespace)
            || (kind, namespace) == ("Node", "");
        is_watched && self.scope.contains(namespace) && (self.reads_all || !namespace.is_empty())
    }

    /// Returns the selected kind, and its group if the caller has named one.
    pub fn kind_and_group(&self) -> (&str, &str) {
        let word = self.kind.as_deref().unwrap_or_default();
        word.split_once('.').unwrap_or((word, ""))
    }

    pub fn selects_core_kind(&self, kind: &str) -> bool {
        self.kind.as_ref().is_some_and(|word| names_kind(word, kind))
    }

    /// Responds from the objects of the latest diagnosis or of a recording.
    pub fn in_memory(&self, cluster: &Cluster) -> IncidentObjects {
        if self.selects_core_kind("Event") {
            return self.events(cluster);
        }
        let mut found = self.show(cluster, self.known_matches(cluster), None);
        let unread = UnreadKinds::find(cluster, self.namespace.as_deref());
        if found.manifest.is_none() && unread.iter().any(|kind| self.selects_core_kind(kind)) {
            add_notice(&mut found, INCOMPLETE);
        }
        found
    }

    /// Returns the selected objects among those in memory.
    pub fn known_matches(&self, cluster: &Cluster) -> Vec<ResourceRef> {
        let (word, group) = self.kind_and_group();
        let mut found = self.readable(cluster);
        found.retain(|object| {
            let has_kind = match (&self.kind, &self.name) {
                (Some(_), _) => names_kind(word, &object.kind),
                (None, Some(_)) => true,
                (None, None) => {
                    !ONLY_ON_REQUEST.contains(&&*object.kind)
                        && (self.namespace.is_none() || !object.namespace.is_empty())
                }
            };
            has_kind && self.name.as_ref().is_none_or(|name| *name == object.name)
        });
        if self.kind.is_some() {
            // The groups of the built-in kinds are not stored.
            let has_group = found.iter().any(|object| object.group == group);
            found.retain(|it| it.group == group || (!has_group && (group.is_empty() || it.group.is_empty())));
        }
        found.into_iter().collect()
    }

    /// Lists objects, and adds the manifest if there is only one. `current` is its live version.
    pub fn show(
        &self,
        cluster: &Cluster,
        mut objects: Vec<ResourceRef>,
        current: Option<UnmaskedObject>,
    ) -> IncidentObjects {
        objects.sort_by_key(|object| object.kind == "Pod");
        let mut found = IncidentObjects {
            items: self.page_of(&objects).map(|object| self.label(object)).collect(),
            total: objects.len(),
            ..IncidentObjects::default()
        };
        match objects.as_slice() {
            [] => found.notice = Some(self.alternatives(cluster)),
            [only] if self.reads_all || self.name.is_some() => self.add_manifest(&mut found, cluster, only, current),
            _ => {}
        }
        found
    }

    fn add_manifest(
        &self,
        found: &mut IncidentObjects,
        cluster: &Cluster,
        of: &ResourceRef,
        current: Option<UnmaskedObject>,
    ) {
        if !self.reads_all && matches!(&*of.kind, "ConfigMap" | "ControllerRevision" | "Secret") {
            return add_notice(found, NEEDS_SETTING);
        }
        let trimmed = || KnownObject::find(cluster, of).map(KnownObject::into_copy);
        let copy = if self.reads_all {
            let whole = current
                .or_else(|| whole_object(cluster, of))
                .map(|object| (None, object));
            whole
                .or_else(|| Some((Some(SUMMARIZED), summary(cluster, of)?)))
                .or_else(trimmed)
        } else {
            KnownObject::find(cluster, of).map(|known| known.with_only_labels().into_copy())
        };
        let Some((mut notice, object)) = copy else { return };
        let mut object = mask(object, cluster, &of.namespace);
        for limits in CUTS {
            if object.to_string().len() > MAX_MANIFEST_BYTES {
                cut(&mut object, limits);
                notice = Some(CUT);
            }
        }
        (found.manifest, found.notice) = (Some(object.to_string()), notice.map(Into::into));
    }

    /// Returns the objects in memory that the caller may read. Those without a namespace count.
    fn readable(&self, cluster: &Cluster) -> BTreeSet<ResourceRef> {
        let mut objects = BTreeSet::new();
        let mut add = |kind: &str, metadata: &ObjectMeta| {
            let [namespace, name] = [&metadata.namespace, &metadata.name].map(|it| it.as_deref().unwrap_or_default());
            if self.covers(kind, namespace) {
                objects.insert(ResourceRef::new(kind, namespace, name));
            }
        };
        for list in cluster.metadata() {
            list.objects.for_each(|metadata| add(list.kind, metadata));
        }
        for (kind, list) in [("ConfigMap", &cluster.config_maps), ("Secret", &cluster.secrets)] {
            list.iter().for_each(|metadata| add(kind, metadata));
        }
        if self.reads_all {
            let custom = cluster.dynamic_objects.iter().map(|object| object.resource());
            let others = custom.chain(cluster.whole_objects.keys().cloned());
            objects.extend(
                others.filter(|it| it.group != opsdeck_resources::GROUP && self.covers(&it.kind, &it.namespace)),
            );
        }
        objects
    }

    fn covers(&self, kind: &str, namespace: &str) -> bool {
        let is_selected = namespace.is_empty() || self.namespace.as_ref().is_none_or(|name| name == namespace);
        is_selected && self.may_read(kind, namespace)
    }

    /// Tells what would work instead of a search without a result.
    fn alternatives(&self, cluster: &Cluster) -> Phrase {
        let kinds: BTreeSet<_> = self.readable(cluster).into_iter().map(|object| object.kind).collect();
        let kinds: Vec<_> = kinds.into_iter().take(MAX_NAMED_KINDS).collect();
        let mut sentences = Vec::new();
        if !kinds.is_empty() {
            sentences.push(phrase!("Kinds with objects here include: {}.", kinds.join(", ")));
        }
        if !self.reads_all {
            sentences.push(NEEDS_SETTING.into());
        } else if !self.may_read("", "") {
            sentences.push("Kinds without a namespace need a role for the whole cluster, and no --namespace.".into());
        }
        sentences.push("Opsdeck's own resources are never shown.".into());
        Phrase::join(sentences, " ")
    }

    fn events(&self, cluster: &Cluster) -> IncidentObjects {
        let mut events: Vec<_> = cluster.events.iter().collect();
        events.retain(|event| {
            self.covers("Event", event.metadata.namespace.as_deref().unwrap_or_default())
                && (self.name.is_none() || self.name.as_deref() == event.involved_object.name.as_deref())
        });
        events.sort_by_key(|event| Reverse(event.last_timestamp.as_ref().map(|time| time.0)));
        let mut found = IncidentObjects {
            total: events.len(),
            ..IncidentObjects::default()
        };
        for event in self.page_of(&events) {
            let object = &event.involved_object;
            let namespace = event.metadata.namespace.as_deref().unwrap_or_default();
            let texts = [&object.kind, &object.name, &event.reason, &event.message];
            let [kind, name, reason, message] = texts.map(|it| it.as_deref().unwrap_or_default());
            let line = format!(
                "{}: {reason}: {message}",
                self.label(&ResourceRef::new(kind, namespace, name))
            );
            // The event of a probe or a hook can quote a variable of its pod.
            let line = cluster.credentials(namespace).mask(&printable(&line));
            found.items.push(shorten(&line, MAX_EVENT_CHARS));
        }
        if !cluster
            .events
            .is_known_in(self.namespace.as_deref().unwrap_or_default())
        {
            add_notice(&mut found, INCOMPLETE);
        }
        found
    }

    fn page_of<'a, T>(&self, all: &'a [T]) -> impl Iterator<Item = &'a T> {
        all.iter()
            .skip(self.page.saturating_sub(1).saturating_mul(PAGE_SIZE))
            .take(PAGE_SIZE)
    }

    fn label(&self, object: &ResourceRef) -> String {
        let ResourceRef {
            kind,
            namespace,
            name,
            group,
        } = object;
        let dot = if group.is_empty() { "" } else { "." };
        if self.namespace.is_some() || namespace.is_empty() {
            return format!("{kind}{dot}{group}/{name}");
        }
        format!("{kind}{dot}{group} {namespace}/{name}")
    }
}

/// The built-in kinds whose objects can be missing in a namespace, or in the cluster.
struct UnreadKinds<'a> {
    cluster: &'a Cluster,
    namespace: Option<&'a str>,
    kinds: Vec<&'static str>,
}

impl<'a> UnreadKinds<'a> {
    fn find(cluster: &'a Cluster, namespace: Option<&'a str>) -> Vec<&'static str> {
        let mut unread = Self {
            cluster,
            namespace,
            kinds: Vec::new(),
        };
        visit_kinds(&mut unread);
        for (kind, list) in [("ConfigMap", &cluster.config_maps), ("Secret", &cluster.secrets)] {
            if !namespace.map_or(list.is_known(), |name| list.is_known_in(name)) {
                unread.kinds.push(kind);
            }
        }
        unread.kinds
    }
}

impl Visitor for UnreadKinds<'_> {
    fn visit<K: BuiltInKind>(&mut self) {
        let list = K::list(self.cluster);
        let is_known = match self.namespace {
            Some(name) if K::IS_NAMESPACED => list.is_known_in(name),
            _ => list.is_known(),
        };
        if !is_known {
            self.kinds.push(K::KIND);
        }
    }
}

pub fn add_notice(found: &mut IncidentObjects, sentence: impl Into<Phrase>) {
    let sentences = [sentence.into()].into_iter().chain(found.notice.take());
    found.notice = Some(Phrase::join(sentences, " "));
}

/// Returns what the diagnosis keeps of a custom resource.
fn summary(cluster: &Cluster, wanted: &ResourceRef) -> Option<UnmaskedObject> {
    let mut objects = cluster.dynamic_objects.iter();
    let object = objects.find(|it| it.kind == wanted.kind && it.resource() == *wanted)?;
    Some(json!(SummarizedObject::from(&**object)).into())
}

fn cut(value: &mut Value, (chars, count, depth): (usize, usize, usize)) {
    match value {
        Value::String(text) => *text = shorten(text, chars),
        Value::Array(_) | Value::Object(_) if depth == 0 => *value = "…".into(),
        Value::Array(items) => {
            items.truncate(count);
            items.iter_mut().for_each(|item| cut(item, (chars, count, depth - 1)));
        }
        Value::Object(members) => {
            let kept = std::mem::take(members).into_iter().take(count);
            members.extend(kept.map(|(name, member)| (shorten(&name, chars), member)));
            members
                .values_mut()
                .for_each(|member| cut(member, (chars, count, depth - 1)));
        }
        _ => {}
    }
}
