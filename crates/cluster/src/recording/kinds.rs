//! The built-in kinds, for code that knows a kind only by its name.

use opsdeck_diagnosis::{BuiltInKind, Cluster, Visitor, is_of_cluster_dns, is_typo, visit_kinds};
use serde_json::Value;
use std::sync::{Arc, LazyLock};

pub(super) static KINDS: LazyLock<Vec<Kind>> = LazyLock::new(|| {
    let mut table = Table(Vec::new());
    visit_kinds(&mut table);
    table.0
});

/// The kinds of which the diagnosis keeps only the metadata.
pub(super) const CONFIG_KINDS: [&str; 2] = ["ConfigMap", "Secret"];

/// The short names that kubectl takes, with their plurals.
#[rustfmt::skip]
const SHORT_NAMES: &[(&str, &str)] = &[
    ("cj", "cronjobs"), ("deploy", "deployments"), ("ds", "daemonsets"), ("ep", "endpoints"), ("ev", "events"),
    ("hpa", "horizontalpodautoscalers"), ("ing", "ingresses"), ("no", "nodes"), ("ns", "namespaces"), ("po", "pods"),
    ("pv", "persistentvolumes"), ("pvc", "persistentvolumeclaims"), ("rs", "replicasets"), ("sc", "storageclasses"),
    ("sts", "statefulsets"), ("svc", "services"),
];

/// A built-in kind, with the operations on its list in a [`Cluster`].
pub(super) struct Kind {
    pub name: &'static str,
    pub plural: &'static str,
    pub api_version: &'static str,
    pub is_namespaced: bool,
    /// Parses, trims and adds an object.
    pub add_json: fn(&mut Cluster, &str) -> serde_json::Result<()>,
    pub mark_incomplete: fn(&mut Cluster, Option<&str>),
    pub to_json: fn(&Cluster) -> Vec<Value>,
    pub is_known: fn(&Cluster) -> bool,
    pub is_known_in: fn(&Cluster, &str) -> bool,
    pub is_missing: fn(&Cluster) -> bool,
    pub has_objects_in: fn(&Cluster, &str) -> bool,
    /// Removes the objects of all other namespaces.
    pub select_namespace: fn(&mut Cluster, &str),
}

impl Kind {
    /// Returns the built-in kind of an object in any version of its API.
    ///
    /// Other groups have kinds with the same names: Knative has a Service, and OpenShift a Node.
    pub(super) fn find(name: &str, api_version: Option<&str>) -> Option<&'static Self> {
        let kind = KINDS.iter().find(|kind| kind.name == name)?;
        let is_built_in = match api_version.map(group) {
            None | Some("extensions" | "events.k8s.io") => true,
            Some(other) => other == group(kind.api_version),
        };
        is_built_in.then_some(kind)
    }

    /// Returns the kind and its apiVersion for a miswritten type, such as `deployment`, `Deploymnet`
    /// or a Deployment of `v1`. The groups of custom resources can have kinds of any name.
    pub(super) fn meant_by(name: &str, api_version: Option<&str>) -> Option<(&'static str, &'static str)> {
        let own = api_version.map_or("", group);
        let is_config = own.is_empty() && CONFIG_KINDS.contains(&name);
        let is_custom = own.contains('.') && !KINDS.iter().any(|kind| group(kind.api_version) == own);
        if is_config || is_custom || Self::find(name, api_version).is_some() {
            return None;
        }
        let singular = Self::name_of_type(&name.trim().to_ascii_lowercase());
        let built_in = KINDS.iter().map(|kind| (kind.name, kind.api_version));
        let mut known = built_in.chain(CONFIG_KINDS.map(|kind| (kind, "v1")));
        known.find(|(kind, _)| singular.eq_ignore_ascii_case(kind) || is_typo(name, kind))
    }

    /// Returns the kind for a type in a command, such as `deploy`. That of a custom resource is a
    /// guess, which kubectl also takes.
    pub(super) fn name_of_type(name: &str) -> String {
        let short = SHORT_NAMES.iter().find(|(short, _)| *short == name);
        let name = short.map_or(name, |(_, plural)| plural);
        let is_named = |kind: &&Self| kind.plural == name || kind.name.eq_ignore_ascii_case(name);
        if let Some(kind) = KINDS.iter().find(is_named) {
            return kind.name.to_owned();
        }
        let singular = match name.strip_suffix("ies") {
            Some(stem) => format!("{stem}y"),
            None if name.ends_with("sses") => name[..name.len() - "es".len()].to_owned(),
            None if ["ss", "us", "is"].iter().any(|end| name.ends_with(end)) => name.to_owned(),
            None => name.strip_suffix('s').unwrap_or(name).to_owned(),
        };
        let mut letters = singular.chars();
        letters
            .next()
            .map(|first| first.to_ascii_uppercase())
            .into_iter()
            .chain(letters)
            .collect()
    }

    fn new<K: BuiltInKind>() -> Self {
        Self {
            name: K::KIND,
            plural: K::URL_PATH_SEGMENT,
            api_version: K::API_VERSION,
            is_namespaced: K::IS_NAMESPACED,
            add_json: |cluster, json| {
                let mut object = K::from_text(json)?;
                object.trim();
                // The parser leaves spare capacity in each list. The copy has none.
                K::list_mut(cluster).extend([Arc::new(object.clone())]);
                Ok(())
            },
            mark_incomplete: |cluster, namespace| K::list_mut(cluster).mark_incomplete(namespace),
            to_json: |cluster| K::list(cluster).iter().map(|object| object.to_value()).collect(),
            is_known: |cluster| K::list(cluster).is_known(),
            is_known_in: |cluster, namespace| K::list(cluster).is_known_in(namespace),
            is_missing: |cluster| !K::list(cluster).is_known() && K::list(cluster).is_empty(),
            has_objects_in: |cluster, namespace| K::list(cluster).iter().any(|object| is_in::<K>(object, namespace)),
            select_namespace: |cluster, namespace| {
                let is_selected = |object: &K| is_in(object, namespace) || is_of_cluster_dns(object.metadata());
                K::list_mut(cluster).retain(|object| !K::IS_NAMESPACED || is_selected(object));
            },
        }
    }
}

/// Returns the group of an apiVersion. The group of `v1` is empty.
pub(super) fn group(api_version: &str) -> &str {
    api_version.split_once('/').map_or("", |(group, _)| group)
}

fn is_in<K: BuiltInKind>(object: &K, namespace: &str) -> bool {
    object.metadata().namespace.as_deref() == Some(namespace)
}

struct Table(Vec<Kind>);

impl Visitor for Table {
    fn visit<K: BuiltInKind>(&mut self) {
        self.0.push(Kind::new::<K>());
    }
}
