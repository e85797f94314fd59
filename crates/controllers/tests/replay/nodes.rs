//! The nodes, and the scheduler.

use super::{
    objects::{Objects, items, text, time},
    timeline::Texts,
};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const NODES: &str = "/api/v1/nodes";
/// Annotation of a node with the reason for which it takes no new pod, such as "Insufficient cpu".
const REFUSAL: &str = "replay/refusal";
/// While any node has this annotation, refused pods get no further attempt, and keep their message.
const NO_RETRIES: &str = "replay/no-retries";

/// The state of the Node objects by name.
#[derive(Default)]
pub(super) struct Nodes {
    nodes: BTreeMap<String, Node>,
    scheduled: BTreeMap<String, usize>,
    /// The nodes that send no logs, although they count as ready.
    pub unreachable: BTreeSet<String>,
}

struct Node {
    down_since: Option<Timestamp>,
    is_cordoned: bool,
    labels: Value,
    annotations: Value,
}

impl Nodes {
    pub(super) fn refresh(&mut self, objects: &Objects) {
        let nodes = objects.list(NODES).map(|node| {
            let mut conditions = items(&node["status"]["conditions"]).iter();
            let failure = conditions.find(|it| it["type"] == "Ready" && it["status"] != "True");
            let state = Node {
                down_since: failure.and_then(|it| time(&it["lastTransitionTime"])),
                is_cordoned: node["spec"]["unschedulable"] == true,
                labels: node["metadata"]["labels"].clone(),
                annotations: node["metadata"]["annotations"].clone(),
            };
            (text(&node["metadata"]["name"]).to_owned(), state)
        });
        self.nodes = nodes.collect();
    }

    pub(super) fn exists(&self, name: &str) -> bool {
        self.nodes.contains_key(name)
    }

    pub(super) fn down_since(&self, name: &str) -> Option<Timestamp> {
        self.nodes.get(name)?.down_since
    }

    pub(super) fn is_down(&self, name: &str) -> bool {
        self.down_since(name).is_some()
    }

    pub(super) fn retries_pods(&self) -> bool {
        self.nodes.values().all(|node| node.annotations[NO_RETRIES].is_null())
    }

    /// Returns the fitting node that has got the fewest pods, or the message of the scheduler.
    pub(super) fn schedule(&mut self, spec: &Value, preferred: &[String]) -> Result<String, String> {
        let (mut fitting, mut reasons) = (Vec::new(), BTreeMap::<_, usize>::new());
        for (name, node) in &self.nodes {
            let mut selector = spec["nodeSelector"].as_object().into_iter().flatten();
            let reason = if node.is_cordoned {
                "node(s) were unschedulable"
            } else if node.down_since.is_some() {
                "node(s) had untolerated taint {node.kubernetes.io/unreachable: }"
            } else if selector.any(|(label, value)| node.labels[label] != *value) {
                "node(s) didn't match Pod's node affinity/selector"
            } else if let Some(reason) = node.annotations[REFUSAL].as_str() {
                reason
            } else {
                fitting.push(name);
                continue;
            };
            *reasons.entry(reason).or_default() += 1;
        }
        let rank = |name: &&String| (!preferred.contains(name), self.scheduled.get(*name).copied());
        let Some(name) = fitting.into_iter().min_by_key(rank) else {
            let reasons: Vec<_> = reasons
                .iter()
                .map(|(reason, count)| format!("{count} {reason}"))
                .collect();
            return Err(format!(
                "0/{} nodes are available: {}.",
                self.nodes.len(),
                reasons.join(", ")
            ));
        };
        *self.scheduled.entry(name.clone()).or_default() += 1;
        Ok(name.clone())
    }
}

pub(super) fn manifest(name: &str, zone: Option<&String>, labels: &Texts) -> Value {
    let mut labels = labels.clone();
    labels.insert("kubernetes.io/hostname".into(), name.into());
    labels.extend(zone.map(|zone| ("topology.kubernetes.io/zone".into(), zone.clone())));
    let capacity = json!({"cpu": "64", "memory": "256Gi", "pods": "1000"});
    json!({
        "apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}, "spec": {},
        "status": {"capacity": capacity, "allocatable": capacity},
    })
}

/// Sets the condition `Ready`, and the taints that follow from it and from a cordon.
pub(super) fn set_state(node: &mut Value, is_ready: bool, is_cordoned: bool, now: Timestamp) {
    let (status, reason, message) = match is_ready {
        true => ("True", "KubeletReady", "kubelet is posting ready status"),
        false => ("Unknown", "NodeStatusUnknown", "Kubelet stopped posting node status."),
    };
    if node["status"]["conditions"][0]["status"] != status {
        node["status"]["conditions"] = json!([{
            "type": "Ready", "status": status, "reason": reason, "message": message, "lastTransitionTime": now,
        }]);
    }
    let taints = [
        (is_cordoned, "unschedulable", "NoSchedule"),
        (!is_ready, "unreachable", "NoSchedule"),
        (!is_ready, "unreachable", "NoExecute"),
    ];
    let taints = taints.into_iter().filter(|(is_set, ..)| *is_set).map(
        |(_, key, effect)| json!({"key": format!("node.kubernetes.io/{key}"), "effect": effect, "timeAdded": now}),
    );
    node["spec"]["taints"] = taints.collect();
    node["spec"]["unschedulable"] = is_cordoned.into();
}
