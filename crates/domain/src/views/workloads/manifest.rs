//! The objects of a workload, as masked YAML and as a summary of their state.

use super::mask::mask;
use crate::{
    fixes::Observed,
    formats::text::{printable, shorten},
    incidents::evidence::report::resource,
    masking::{MASK, UnmaskedObject},
};
use opsdeck_api::{
    access::Scope,
    workload::objects::{ContainerState, ObjectCondition, WorkloadManifest},
};
use opsdeck_diagnosis::{
    BuiltInKind, Cluster, ResourceRef, Visitor, clean_manifest, used_objects, visit_kinds, workload_pods,
};
use opsdeck_remediation::actions::is_own_configuration;
use opsdeck_resources::built_in::Json as _;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

const LISTED_PODS: usize = 20;
const MAX_YAML_CHARS: usize = 60_000;
const MAX_MESSAGE_CHARS: usize = 500;
/// The conditions that tell of a problem unless they are true.
const WANTED_CONDITIONS: [&str; 7] = [
    "AbleToScale",
    "Available",
    "ContainersReady",
    "Initialized",
    "PodScheduled",
    "Progressing",
    "Ready",
];
const PROBLEM_CONDITION_ENDS: [&str; 4] = ["Failed", "Failure", "Pressure", "Unavailable"];

const NO_ROLE: &str = "The YAML needs the operator role in this namespace.";
const MISSING: &str = "This object does not exist, or Opsdeck does not read its kind.";
const ONLY_KEYS: &str = "Only the names of the keys are shown.";
const TRIMMED: &str = "This copy has only the fields that the diagnosis reads.";
const CUT: &str = "The end is missing, because the object is very large.";

/// The parts of objects that a caller may read.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Detail {
    State,
    Manifests,
    /// Also the values of ConfigMaps.
    Settings,
}

/// An object as the latest diagnosis has it.
#[derive(Debug)]
pub struct KnownObject {
    object: Value,
    /// The path in the Kubernetes API. None for a Secret, whose values are never read.
    path: Option<String>,
}

struct Lookup<'a> {
    cluster: &'a Cluster,
    wanted: &'a ResourceRef,
    found: Option<KnownObject>,
}

/// Returns the name by which requests select an object: `Pod/web-0`.
pub fn object_name(object: &ResourceRef) -> String {
    format!("{}/{}", object.kind, object.name)
}

/// Returns the workload, the objects that it uses, and its first pods with their nodes.
pub fn objects(observed: &Observed, workload: &ResourceRef, scope: &Scope, max_pods: usize) -> Vec<ResourceRef> {
    let mut pods = workload_pods(&observed.cluster, workload, observed.time);
    pods.truncate(max_pods);
    let mut objects = vec![workload.clone()];
    objects.extend(used_objects(&observed.cluster, workload, observed.time));
    objects.extend(
        pods.iter()
            .map(|pod| ResourceRef::new("Pod", &workload.namespace, &pod.name)),
    );
    let nodes: BTreeSet<_> = pods.iter().filter_map(|pod| pod.node.as_deref()).collect();
    objects.extend(nodes.into_iter().map(|node| ResourceRef::new("Node", "", node)));
    let mut seen = BTreeSet::new();
    objects.retain(|object| scope.contains(&object.namespace) && seen.insert(object.clone()));
    objects
}

impl KnownObject {
    pub fn find(cluster: &Cluster, wanted: &ResourceRef) -> Option<Self> {
        let list = match wanted.kind.as_str() {
            "ConfigMap" => &cluster.config_maps,
            "Secret" => &cluster.secrets,
            _ => {
                let found = None;
                let mut lookup = Lookup { cluster, wanted, found };
                visit_kinds(&mut lookup);
                return lookup.found;
            }
        };
        let ResourceRef { namespace, name, .. } = wanted;
        let metadata = (list.iter())
            .find(|it| it.namespace.as_ref() == Some(namespace) && it.name.as_ref() == Some(name))?
            .to_value();
        // The managers of both kinds name the keys in the same way.
        let keys = clean_manifest(json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata}));
        let keys = keys["data"].as_object().into_iter().flat_map(Map::keys);
        let data: Map<_, _> = keys.map(|key| (key.clone(), Value::from(MASK))).collect();
        let object = json!({"apiVersion": "v1", "kind": wanted.kind, "metadata": metadata, "data": data});
        // The settings of Opsdeck's channels are secret under any name.
        let has_values = wanted.kind == "ConfigMap" && !is_own_configuration(&object);
        let path = has_values.then(|| format!("/api/v1/namespaces/{namespace}/configmaps"));
        Some(Self { object, path })
    }

    /// Returns the path of the list from which a caller may get the whole object.
    pub fn list_path(&self, detail: Detail) -> Option<&str> {
        let needed = if self.is_config() {
            Detail::Settings
        } else {
            Detail::Manifests
        };
        if detail < needed {
            return None;
        }
        self.path.as_deref()
    }

    /// Returns the unmasked copy, with a sentence about what it lacks.
    pub(super) fn into_copy(self) -> (Option<&'static str>, UnmaskedObject) {
        (
            Some(if self.is_config() { ONLY_KEYS } else { TRIMMED }),
            self.object.into(),
        )
    }

    /// Leaves out the annotations, and all other metadata but the name and the labels.
    pub(super) fn with_only_labels(mut self) -> Self {
        let metadata = &mut self.object["metadata"];
        *metadata = json!({"name": metadata["name"], "labels": metadata["labels"]});
        self
    }

    fn is_config(&self) -> bool {
        self.object["kind"] == "ConfigMap" || self.object["kind"] == "Secret"
    }
}

/// Returns an unmasked object of a recording that was read with all its fields.
pub fn whole_object(cluster: &Cluster, wanted: &ResourceRef) -> Option<UnmaskedObject> {
    serde_json::from_str(cluster.whole_objects.get(wanted)?).ok()
}

impl Visitor for Lookup<'_> {
    fn visit<K: BuiltInKind>(&mut self) {
        let Some(object) = K::list(self.cluster).find(self.wanted) else {
            return;
        };
        let root = if K::GROUP.is_empty() { "api" } else { "apis" };
        let mut path = format!("/{root}/{}", K::API_VERSION);
        if K::IS_NAMESPACED {
            path = format!("{path}/namespaces/{}", self.wanted.namespace);
        }
        self.found = Some(KnownObject {
            object: object.to_value(),
            path: Some(format!("{path}/{}", K::URL_PATH_SEGMENT)),
        });
    }
}

/// One object of a workload.
#[derive(Debug)]
pub struct Selected {
    pub resource: ResourceRef,
    pub known: Option<KnownObject>,
    /// The whole object, if the API server has sent it.
    pub current: Option<UnmaskedObject>,
}

pub fn manifest(
    observed: &Observed,
    workload: &ResourceRef,
    scope: &Scope,
    selected: Selected,
    detail: Detail,
) -> WorkloadManifest {
    let listed = objects(observed, workload, scope, LISTED_PODS);
    let mut manifest = WorkloadManifest {
        resource: resource(&selected.resource),
        objects: listed.iter().map(resource).collect(),
        containers: Vec::new(),
        conditions: Vec::new(),
        yaml: None,
        notice: Some(MISSING.into()),
    };
    let Some(known) = selected.known else {
        return manifest;
    };
    let (notice, object) = match selected.current {
        Some(current) => (None, current),
        None => known.into_copy(),
    };
    let object = mask(object, &observed.cluster, &workload.namespace);
    manifest.containers = containers(&object);
    manifest.conditions = conditions(&object);
    if detail == Detail::State {
        manifest.notice = Some(NO_ROLE.into());
        return manifest;
    }
    let yaml = serde_saphyr::to_string(&object).unwrap_or_default();
    let shown = shorten(&printable(&yaml), MAX_YAML_CHARS);
    let is_cut = yaml.chars().count() > MAX_YAML_CHARS;
    manifest.notice = is_cut.then_some(CUT).or(notice).map(Into::into);
    manifest.yaml = Some(shown);
    manifest
}

/// Returns the masked conditions of an object of the latest diagnosis.
pub(super) fn conditions_of(cluster: &Cluster, resource: &ResourceRef) -> Vec<ObjectCondition> {
    let Some(known) = KnownObject::find(cluster, resource) else {
        return Vec::new();
    };
    conditions(&mask(known.object.into(), cluster, &resource.namespace))
}

fn text(value: &Value) -> String {
    shorten(&printable(value.as_str().unwrap_or_default()), MAX_MESSAGE_CHARS)
}

fn containers(pod: &Value) -> Vec<ContainerState> {
    let lists = ["initContainerStatuses", "containerStatuses"].map(|list| pod["status"][list].as_array());
    let describe = |status: &Value| {
        let (waiting, terminated) = (&status["state"]["waiting"], &status["state"]["terminated"]);
        let stopped = if waiting.is_object() { waiting } else { terminated };
        let last = if terminated.is_object() {
            terminated
        } else {
            &status["lastState"]["terminated"]
        };
        ContainerState {
            name: text(&status["name"]),
            status: if stopped.is_object() {
                text(&stopped["reason"])
            } else {
                "Running".into()
            },
            message: text(&stopped["message"]),
            warning: status["ready"] != true && terminated["exitCode"] != 0,
            restarts: status["restartCount"].as_u64().unwrap_or_default(),
            last_reason: last.get("reason").map(text),
            last_exit_code: last["exitCode"].as_i64(),
        }
    };
    lists.into_iter().flatten().flatten().map(describe).collect()
}

fn conditions(object: &Value) -> Vec<ObjectCondition> {
    let describe = |condition: &Value| {
        let (name, status) = (text(&condition["type"]), text(&condition["status"]));
        let is_problem = if status == "True" {
            PROBLEM_CONDITION_ENDS.iter().any(|end| name.ends_with(end))
        } else {
            WANTED_CONDITIONS.contains(&name.as_str())
        };
        ObjectCondition {
            warning: is_problem && condition["reason"] != "PodCompleted",
            message: text(condition.get("message").unwrap_or(&condition["reason"])),
            name,
            status,
        }
    };
    let all = object["status"]["conditions"].as_array().into_iter().flatten();
    all.map(describe).collect()
}
