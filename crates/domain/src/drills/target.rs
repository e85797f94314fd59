//! The workload of a drill, as the cluster has it.

use jiff::Timestamp;
use opsdeck_resources::moment;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest as _, Sha256};

#[derive(Clone, Debug, Default)]
pub struct Target {
    /// Changes with the pod template, but not with the number of replicas.
    pub revision: String,
    pub desired: usize,
    /// Without the pods that are being deleted.
    pub pods: Vec<TargetPod>,
    pub tolerations: Value,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct TargetPod {
    pub name: String,
    pub uid: String,
    pub node: String,
    pub ready_since: Option<Timestamp>,
}

impl Target {
    /// Leaves out the pods that only have the labels of the workload.
    pub fn new(workload: &Value, pods: &[Value]) -> Self {
        let (spec, uid) = (&workload["spec"], text(&workload["metadata"]["uid"]));
        let desired = (spec["replicas"].as_u64()).or(workload["status"]["desiredNumberScheduled"].as_u64());
        let is_counted = |pod: &&Value| pod["metadata"]["deletionTimestamp"].is_null() && owns(workload, pod);
        Self {
            revision: short_hash(&format!("{uid} {}", spec["template"])),
            desired: desired.unwrap_or_default() as usize,
            pods: pods.iter().filter(is_counted).map(TargetPod::of).collect(),
            tolerations: spec["template"]["spec"]["tolerations"].clone(),
        }
    }

    pub(super) fn ready(&self) -> impl Iterator<Item = &TargetPod> {
        self.pods.iter().filter(|pod| pod.ready_since.is_some())
    }

    pub(super) fn is_ready(&self) -> bool {
        self.ready().count() >= self.desired.max(1)
    }
}

impl TargetPod {
    fn of(pod: &Value) -> Self {
        let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
        let ready = conditions.find(|it| it["type"] == "Ready" && it["status"] == "True");
        Self {
            name: text(&pod["metadata"]["name"]).into(),
            uid: text(&pod["metadata"]["uid"]).into(),
            node: text(&pod["spec"]["nodeName"]).into(),
            ready_since: ready.map(|it| moment::parse(text(&it["lastTransitionTime"])).unwrap_or_default()),
        }
    }
}

/// Returns a label selector that covers the pods of a workload.
pub fn selector(workload: &Value) -> String {
    let labels = workload["spec"]["selector"]["matchLabels"]
        .as_object()
        .into_iter()
        .flatten();
    Vec::from_iter(labels.map(|(key, value)| format!("{key}={}", text(value)))).join(",")
}

pub(super) fn short_hash(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..8])
}

fn owns(workload: &Value, pod: &Value) -> bool {
    let hash = text(&pod["metadata"]["labels"]["pod-template-hash"]);
    let replica_set = format!("{}-{hash}", text(&workload["metadata"]["name"]));
    let mut owners = pod["metadata"]["ownerReferences"].as_array().into_iter().flatten();
    owners.any(|owner| match text(&workload["kind"]) {
        "Deployment" => owner["kind"] == "ReplicaSet" && owner["name"] == replica_set,
        _ => owner["uid"] == workload["metadata"]["uid"],
    })
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
