//! Adds recorded objects to a cluster.

use super::{
    Excerpt, Recording,
    clock::Clock,
    coverage::Coverage,
    kinds::{Kind, group},
    layout::LogFile,
    logs::LogCollector,
    object::{Identity, Object, Outline},
    repair, signals, upgrade,
    warnings::Warnings,
};
use opsdeck_diagnosis::{Cluster, LogCounts, MAX_SIGNAL_AGE, MetricsSource, ResourceRef, named_hosts};
use opsdeck_resources::GROUP;
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::Arc,
};

#[derive(Default)]
pub(super) struct Collector {
    pub clock: Clock,
    pub coverage: Coverage,
    /// True if a cluster has written one of the objects.
    pub has_state: bool,
    /// True if there are custom resources of the ChatCLI operator.
    pub has_own_resources: bool,
    pub cluster: Cluster,
    /// The counts that the recording has. Without them, its logs are counted.
    pub log_counts: Option<LogCounts>,
    /// The bytes that are left for [`Cluster::whole_objects`].
    pub whole_budget: usize,
    logs: LogCollector,
    /// Group, kind, namespace and name of the objects. A must-gather has each pod twice.
    known: HashSet<String>,
    skipped: BTreeMap<String, usize>,
}

impl Collector {
    /// Adds an object. Returns its fields that were ignored, or the reason why it is invalid.
    pub(super) fn add(&mut self, mut object: Object<'_>) -> Result<Vec<String>, String> {
        let identity = std::mem::take(&mut object.identity);
        let outline = std::mem::take(&mut object.outline);
        // Other files of a bundle, such as its version, are not objects.
        let is_object = outline.metadata.is_some() || outline.status.is_object();
        let Some(kind) = identity.kind.as_deref().filter(|_| is_object) else {
            return Ok(Vec::new());
        };
        if let Some((meant, version)) = Kind::meant_by(kind, identity.api_version.as_deref()) {
            self.coverage.add_gap(Some(meant), identity.namespace.as_deref());
            return Err(format!(
                "its type is unknown. Did you mean kind {meant} of apiVersion {version}?"
            ));
        }
        let built_in = Kind::find(kind, identity.api_version.as_deref());
        let api_version = built_in
            .map(|kind| kind.api_version)
            .or(identity.api_version.as_deref());
        let group = api_version.map_or("", group);
        if group == GROUP {
            self.has_own_resources = true;
            self.count_skipped(kind);
            return Ok(Vec::new());
        }
        let key = key(group, kind, &identity);
        if key.as_ref().is_some_and(|key| self.known.contains(key)) {
            return Ok(Vec::new());
        }
        if self.whole_budget > 0 && kind != "Event" {
            self.keep_whole(kind, api_version.unwrap_or("v1"), &identity, object.clone());
        }
        let ignored = match built_in {
            Some(kind) => self.add_built_in(kind, identity.api_version.as_deref(), object)?,
            None => self.add_other(kind, api_version, object)?,
        };
        let has_state = has_state(kind, &outline);
        let is_config = group.is_empty() && matches!(kind, "Secret" | "ConfigMap");
        // These groups have no custom resources, so no rule reads the status of another kind there.
        let is_read = has_state && !matches!(group, "" | "apps" | "batch");
        if !is_read && !is_config && built_in.is_none() {
            self.count_skipped(kind);
        }
        self.has_state |= has_state;
        self.known.extend(key);
        self.clock.add_object(built_in.map(|kind| kind.name), &outline);
        Ok(ignored)
    }

    fn keep_whole(&mut self, kind: &str, version: &str, identity: &Identity, object: Object<'_>) {
        let (Some(name), Ok(mut object)) = (&identity.name, with_type(object.into_value(), kind, version)) else {
            return;
        };
        if kind == "Secret" {
            opsdeck_masking::json_value(&mut object);
        }
        let resource = ResourceRef::new(kind, identity.namespace.as_deref().unwrap_or_default(), name);
        let text = object.to_string();
        self.whole_budget = self.whole_budget.saturating_sub(text.len());
        Arc::make_mut(&mut self.cluster.whole_objects).insert(resource.in_api(version), text);
    }

    fn add_built_in(&mut self, kind: &Kind, version: Option<&str>, object: Object<'_>) -> Result<Vec<String>, String> {
        let is_current = version.map_or(!upgrade::has_old_form(kind.name), |version| version == kind.api_version);
        if let Some(json) = object.as_json().filter(|_| is_current)
            && (kind.add_json)(&mut self.cluster, json).is_ok()
        {
            return Ok(Vec::new());
        }
        let mut object = with_type(object.into_value(), kind.name, kind.api_version)?;
        if !is_current {
            upgrade::upgrade(kind.name, &mut object);
        }
        repair::add(&mut self.cluster, kind.name, object)
    }

    fn add_other(&mut self, kind: &str, version: Option<&str>, object: Object<'_>) -> Result<Vec<String>, String> {
        let mut object = with_type(object.into_value(), kind, version.unwrap_or("v1"))?;
        if kind == "Lease" {
            self.clock.add_heartbeat(&object["spec"]["renewTime"]);
        }
        if kind == "ConfigMap" && object["apiVersion"] == "v1" {
            self.add_hosts(&object);
            note_keys(&mut object);
        }
        repair::add(&mut self.cluster, kind, object)
    }

    fn add_hosts(&mut self, config_map: &Value) {
        let values = config_map["data"].as_object().into_iter().flatten();
        let texts = values.filter_map(|(_, value)| value.as_str());
        let hosts: BTreeSet<_> = texts.flat_map(named_hosts).collect();
        if !hosts.is_empty() {
            let field = |name: &str| config_map["metadata"][name].as_str().unwrap_or_default();
            let resource = ResourceRef::new("ConfigMap", field("namespace"), field("name"));
            self.cluster.config_hosts.insert(resource, hosts.into_iter().collect());
        }
    }

    pub(super) fn forget_objects(&mut self) {
        let Cluster {
            log_rules,
            logs,
            signals,
            ..
        } = std::mem::take(&mut self.cluster);
        self.cluster = Cluster {
            log_rules,
            logs,
            signals,
            ..Cluster::default()
        };
        self.known.clear();
    }

    /// Returns whether an object may exist, although it was not recorded.
    pub(super) fn lacks(&self, object: &ResourceRef) -> bool {
        match Kind::find(&object.kind, None) {
            Some(kind) => {
                let key = [group(kind.api_version), kind.name, &object.namespace, &object.name].join("/");
                !self.known.contains(&key) && !(kind.is_known_in)(&self.cluster, &object.namespace)
            }
            None => !self.cluster.dynamic_objects.iter().any(|it| it.kind == object.kind),
        }
    }

    pub(super) fn count(&self) -> usize {
        self.known.len()
    }

    fn count_skipped(&mut self, kind: &str) {
        *self.skipped.entry(kind.to_owned()).or_default() += 1;
    }

    /// Adds an empty list, such as a `PodList`. It tells that there are no such objects.
    pub(super) fn add_empty_list(&mut self, kind: &str, api_version: Option<&str>, namespace: Option<&str>) {
        if Kind::find(kind, api_version).is_some() || api_version.is_none_or(|version| version == "v1") {
            // Only invalid objects are errors.
            let _ = self.cluster.add(kind, Vec::new());
            self.coverage.add_complete_list(kind, namespace);
        }
    }

    pub(super) fn add_log(&mut self, file: LogFile, lines: Vec<String>) {
        self.clock.add_log(&lines);
        self.logs.add(&mut self.cluster, file, lines);
    }

    pub(super) fn finish(mut self, name: String, excerpt: Excerpt, warnings: Warnings) -> Recording {
        let has_damage = warnings.has_damage();
        let mut warnings = warnings.into_lines();
        self.logs.assign_namespaces(&mut self.cluster);
        self.cluster.mask_logs();
        self.coverage.apply(&mut self.cluster);
        warnings.extend(signals::keep_recorded(&mut self.cluster));
        self.clock.add_signals(&self.cluster.signals);
        self.cluster.is_private = true;
        self.cluster.time_is_lower_limit = self.clock.is_lower_limit();
        let time = self.clock.time();
        let end = self.cluster.signals.end();
        if end.is_none_or(|end| time.duration_since(end) > MAX_SIGNAL_AGE) {
            self.cluster.signals.sources.remove(&MetricsSource::Recording);
        }
        if let Some(end) = end.filter(|end| time.duration_since(*end) > MAX_SIGNAL_AGE) {
            warnings.push(format!(
                "the signals end at {end}, long before the objects were recorded at {time}"
            ));
        }
        match self.log_counts {
            Some(counts) => self.cluster.log_counts = counts,
            None => self
                .cluster
                .count_logs(time, |text| opsdeck_masking::text(text).into_owned()),
        }
        Recording {
            name,
            time,
            cluster: self.cluster,
            namespace: None,
            excerpt,
            skipped: self.skipped,
            warnings,
            has_damage,
            is_truncated: self.coverage.is_truncated,
        }
    }
}

fn key(group: &str, kind: &str, identity: &Identity) -> Option<String> {
    let namespace = identity.namespace.as_deref().unwrap_or_default();
    Some([group, kind, namespace, identity.name.as_deref()?].join("/"))
}

fn with_type(mut object: Value, kind: &str, api_version: &str) -> Result<Value, String> {
    let members = object.as_object_mut().ok_or("it is not a valid object")?;
    members.insert("kind".into(), kind.into());
    members.insert("apiVersion".into(), api_version.into());
    Ok(object)
}

/// Returns whether a cluster has written the object. Manifests that people write have no status.
fn has_state(kind: &str, outline: &Outline) -> bool {
    let has_times = outline.metadata.as_ref().is_some_and(|metadata| {
        // The labels of a Secret can hold the state of a Helm release.
        metadata.deletion_timestamp.is_string() || (kind == "Secret" && metadata.creation_timestamp.is_string())
    });
    outline.status.is_object() || kind == "Event" || has_times
}

/// The diagnosis keeps only the metadata of a ConfigMap, and reads its keys from the managed
/// fields, which kubectl leaves out by default.
fn note_keys(config_map: &mut Value) {
    let data = config_map["data"].as_object().into_iter().flatten();
    let keys: serde_json::Map<_, _> = data
        .map(|(key, _)| (format!("f:{key}"), serde_json::json!({})))
        .collect();
    if let Some(metadata) = config_map.get_mut("metadata").and_then(Value::as_object_mut)
        && !keys.is_empty()
    {
        metadata
            .entry("managedFields")
            .or_insert(serde_json::json!([{"fieldsV1": {"f:data": keys}}]));
    }
}
