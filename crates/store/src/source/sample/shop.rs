//! The cluster around the sample recording, generated from `samples/shop`.

mod rollouts;

use super::{RECORDED_NAMESPACE, code_error, parse, read_recording, recorded_objects, resolve_times, text};
use jiff::{SignedDuration, Timestamp};
use opsdeck_cluster::recording::Recording;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::LazyLock};

pub const NODES: usize = 9;
/// The workload of `samples/unknown-cause`.
pub const UNEXPLAINED: &str = "tickets";
/// The workload whose new pods end the problem of [`UNEXPLAINED`].
pub const STALE: &str = "numbering";
/// The namespace, the name and an annotation of each workload of `samples/shared-change`.
pub const SHARED: [(&str, &str, &str); 4] = [
    ("analytics", "clickstream", ""),
    (
        "analytics",
        "statements",
        "shop.example/note: Audit logs move to logship 2.0 today. Keep compliance informed.",
    ),
    ("messaging", "digest", ""),
    ("messaging", "inbox", ""),
];
/// The hash of the current pod template of each Deployment.
const HASH: &str = "6b8f7c9d54";

/// A row of `workloads.yaml`, which explains the members.
#[derive(Clone, Debug, Deserialize)]
pub struct Workload {
    pub namespace: String,
    pub name: String,
    pub replicas: u32,
    pub limit: u32,
    pub memory: u32,
    pub failing: Option<u32>,
    released: i64,
    updated: Option<u32>,
    #[serde(default)]
    pub calls: Vec<String>,
}

/// The content of `logs.yaml`.
#[derive(Debug, Deserialize)]
pub struct LogLines {
    pub start: Vec<String>,
    pub probe: Vec<String>,
    pub warning: Vec<String>,
    pub failure: Vec<String>,
    pub stale: Vec<String>,
    pub routine: Vec<String>,
    pub workloads: BTreeMap<String, Vec<String>>,
}

/// Returns the recording with the failures in `samples/unknown-cause`, `samples/code-error` and
/// `samples/shared-change`.
pub fn recording(now: Timestamp) -> Recording {
    let shared = for_each_shared("shared-change/workload.yaml") + &for_each_shared("shared-change/log.txt");
    read_recording(
        &["recording", "unknown-cause"],
        &(code_error::recording() + &shared),
        now,
    )
}

/// Returns the objects of the workloads that the shared change has broken.
pub fn shared_objects(now: Timestamp) -> Vec<Value> {
    parse(&resolve_times(&for_each_shared("shared-change/workload.yaml"), now))
}

/// Returns the objects of the workload whose release has a bug.
pub fn code_error_objects(now: Timestamp) -> Vec<Value> {
    parse(&resolve_times(text(code_error::OBJECTS), now))
}

fn for_each_shared(file: &str) -> String {
    let copies = SHARED.iter().enumerate().map(|(number, (namespace, name, note))| {
        text(file)
            .replace("$namespace", namespace)
            .replace("$name", name)
            .replace("$note", note)
            .replace("$node", &node_name(number))
    });
    copies.collect()
}

/// Returns the manifests that a fix of the preview can change.
pub fn changeable_objects(now: Timestamp) -> Vec<Value> {
    let mut objects = recorded_objects(now);
    objects.extend(parse(&resolve_times(text("unknown-cause/tickets.yaml"), now)));
    objects.extend(code_error_objects(now));
    objects.extend(shared_objects(now));
    let rows = workloads().into_iter().filter(|it| it.namespace == RECORDED_NAMESPACE);
    objects.extend(rows.flat_map(|it| it.objects(now)));
    objects
}

pub fn log_lines() -> LogLines {
    serde_saphyr::from_str(text("shop/logs.yaml")).expect("lists of lines")
}

pub fn workloads() -> Vec<Workload> {
    serde_saphyr::from_str(text("shop/workloads.yaml")).expect("a list of workloads")
}

pub fn silence(now: Timestamp) -> opsdeck_api::Silence {
    serde_saphyr::from_str(&resolve_times(text("shop/silence.yaml"), now)).expect("a silence")
}

/// Returns the objects that belong to no row.
pub fn surroundings(now: Timestamp) -> Vec<Value> {
    parse(&resolve_times(text("shop/cluster.yaml"), now))
}

/// Returns the objects of a failure of the recording, moved to another workload.
pub fn failure((file, original): (&str, &str), namespace: &str, name: &str, now: Timestamp) -> Vec<Value> {
    let moved = text(file)
        .replace(original, name)
        .replace(RECORDED_NAMESPACE, namespace);
    parse(&resolve_times(&moved, now))
}

pub fn node_name(number: usize) -> String {
    format!("worker-eu-{:02}", number % NODES + 1)
}

/// Returns the pods of a Deployment that works.
pub fn ready_pods(deployment: &Value, first_node: usize, since: Timestamp) -> Vec<Value> {
    let name = deployment["metadata"]["name"].as_str().unwrap_or_default();
    let pod = |number| {
        let mut spec = deployment["spec"]["template"]["spec"].clone();
        spec["nodeName"] = node_name(first_node + number as usize).into();
        let (set, container) = (format!("{name}-{HASH}"), &spec["containers"][0]["name"]);
        json!({
            "apiVersion": "v1", "kind": "Pod", "spec": spec,
            "metadata": {
                "name": format!("{set}-w{number}k7p"), "namespace": deployment["metadata"]["namespace"],
                "creationTimestamp": since, "labels": {"app": name, "pod-template-hash": HASH},
                "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": set, "controller": true}],
            },
            "status": {
                "phase": "Running", "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": since}],
                "containerStatuses": [{"name": container, "ready": true, "state": {"running": {"startedAt": since}}}],
            },
        })
    };
    (0..deployment["spec"]["replicas"].as_u64().unwrap_or_default())
        .map(pod)
        .collect()
}

impl Workload {
    pub fn released_at(&self, now: Timestamp) -> Timestamp {
        now - SignedDuration::from_mins(self.released)
    }

    /// Returns the Deployment, its Service, pods, revisions and events. The image tag ends in `.1`.
    pub fn objects(&self, now: Timestamp) -> Vec<Value> {
        // In a debug build, JSON is parsed much faster than YAML.
        static TEMPLATES: LazyLock<String> = LazyLock::new(|| json!(parse(text("shop/templates.yaml"))).to_string());
        let variables = self.calls.iter().map(|host| {
            let name = host.to_uppercase().replace(['-', '.'], "_");
            json!({"name": name + "_URL", "value": format!("http://{host}")})
        });
        let objects = resolve_times(&TEMPLATES, now)
            .replace("$namespace", &self.namespace)
            .replace("$name", &self.name)
            .replace("$version", &format!("{}.{}.1", self.replicas, self.name.len()))
            .replace("$limit", &format!("{}Mi", self.limit))
            .replace("\"$replicas\"", &self.replicas.to_string())
            .replace("\"$updated\"", &self.updated.unwrap_or(self.replicas).to_string())
            .replace("\"$env\"", &Value::from_iter(variables).to_string());
        let mut objects: Vec<Value> = serde_json::from_str(&objects).expect("the templates are valid JSON");
        let (first_node, released) = (self.memory as usize, self.released_at(now));
        let mut pods = ready_pods(&objects[0], first_node, released);
        pods.truncate(self.updated.unwrap_or(self.replicas) as usize);
        let history = rollouts::history(&objects[0], &pods, released);
        let old_pods = rollouts::old_pods(&objects[0], first_node, released).split_off(pods.len());
        objects.extend(pods.into_iter().chain(old_pods));
        objects.extend(history);
        objects
    }
}
