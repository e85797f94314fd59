//! The objects of one namespace, as the latest diagnosis has read them.

use crate::{
    masking::Credentials,
    text::{printable, shorten},
};
use opsdeck_api::investigation::IncidentObjects;
use opsdeck_diagnosis::{BuiltInKind, Cluster, Visitor, visit_kinds};
use opsdeck_resources::ObjectMeta;
use serde_json::{Value, json};
use std::cmp::Reverse;

const MAX_ITEMS: usize = 100;
const MAX_EVENT_CHARS: usize = 300;
/// These kinds would fill a list of all objects.
const ONLY_ON_REQUEST: [&str; 3] = ["ControllerRevision", "Event", "ReplicaSet"];

struct Search<'a> {
    cluster: &'a Cluster,
    namespace: &'a str,
    kind: Option<&'a str>,
    name: Option<&'a str>,
    is_kind_known: bool,
    items: Vec<String>,
    manifest: Option<Value>,
}

/// Lists the selected objects. For events, `name` is that of the object that they are about.
pub fn find(cluster: &Cluster, namespace: &str, kind: Option<&str>, name: Option<&str>) -> IncidentObjects {
    let mut search = Search {
        cluster,
        namespace,
        kind,
        name,
        is_kind_known: false,
        items: Vec::new(),
        manifest: None,
    };
    if search.selects_kind("Event", cluster.events.is_known_in(namespace)) {
        search.add_events();
    } else {
        visit_kinds(&mut search);
        for (kind, list) in [("ConfigMap", &cluster.config_maps), ("Secret", &cluster.secrets)] {
            if search.selects_kind(kind, list.is_known_in(namespace)) {
                for metadata in list.iter() {
                    search.add(kind, metadata);
                }
            }
        }
        search
            .items
            .sort_by_cached_key(|item| (item.starts_with("Pod/"), item.clone()));
    }
    let total = search.items.len();
    search.items.truncate(MAX_ITEMS);
    IncidentObjects {
        items: search.items,
        total,
        manifest: search
            .manifest
            .filter(|_| total == 1)
            .map(|it| masked(it, cluster, namespace)),
        notice: (!search.is_kind_known).then(|| "Opsdeck does not read all objects of this kind here.".into()),
    }
}

impl Search<'_> {
    fn selects_kind(&mut self, kind: &str, is_known: bool) -> bool {
        let is_selected = (self.kind).map_or(!ONLY_ON_REQUEST.contains(&kind), |it| it.eq_ignore_ascii_case(kind));
        self.is_kind_known |= is_selected && is_known;
        is_selected
    }

    fn selects(&self, metadata: &ObjectMeta, name: Option<&str>) -> bool {
        metadata.namespace.as_deref() == Some(self.namespace) && (self.name.is_none() || self.name == name)
    }

    /// Returns false if the object is not selected.
    fn add(&mut self, kind: &str, metadata: &ObjectMeta) -> bool {
        let name = (metadata.name.as_deref()).filter(|name| self.selects(metadata, Some(name)));
        self.items.extend(name.map(|name| format!("{kind}/{name}")));
        name.is_some()
    }

    fn add_events(&mut self) {
        let mut events: Vec<_> = self.cluster.events.iter().collect();
        events.retain(|event| self.selects(&event.metadata, event.involved_object.name.as_deref()));
        events.sort_by_key(|event| Reverse(event.last_timestamp.as_ref().map(|time| time.0)));
        // The event of a probe or a hook can quote a variable of its pod.
        let credentials = self.cluster.credentials(self.namespace);
        for event in events {
            let object = &event.involved_object;
            let [kind, name, reason, message] =
                [&object.kind, &object.name, &event.reason, &event.message].map(|it| it.as_deref().unwrap_or_default());
            let line = credentials.mask(&printable(&format!("{kind}/{name}: {reason}: {message}")));
            self.items.push(shorten(&line, MAX_EVENT_CHARS));
        }
    }
}

impl Visitor for Search<'_> {
    fn visit<K: BuiltInKind>(&mut self) {
        let list = K::list(self.cluster);
        if K::IS_NAMESPACED && self.selects_kind(K::KIND, list.is_known_in(self.namespace)) {
            for object in list.iter() {
                // The template in a revision is packed, so its credentials would not be masked.
                if self.add(K::KIND, object.metadata()) && self.name.is_some() && K::KIND != "ControllerRevision" {
                    self.manifest = Some(object.to_value());
                }
            }
        }
    }
}

/// Leaves out the annotations, which can hold a copy of the object with its credentials.
fn masked(mut object: Value, cluster: &Cluster, namespace: &str) -> String {
    let metadata = &object["metadata"];
    object["metadata"] = json!({"name": metadata["name"], "labels": metadata["labels"]});
    let credentials = cluster.credentials(namespace).and(&Credentials::of([&object]));
    credentials.mask_json(&mut object);
    object.to_string()
}
