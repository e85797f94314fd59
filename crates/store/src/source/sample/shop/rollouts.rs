//! The revisions of a Deployment of the shop, and the events of its last rollout.

use super::{HASH, ready_pods};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

/// The revision in `templates.yaml`.
const CURRENT_REVISION: usize = 18;
/// The hash of each revision, newest first, and its age in hours at the last rollout.
const REVISIONS: [(&str, i64); 4] = [(HASH, 0), ("7d5c8b6f49", 53), ("58f9d7c6b5", 149), ("c6b4f8d795", 317)];

/// Returns the ReplicaSets and the events. `pods` are those of the last rollout.
pub(super) fn history(deployment: &Value, pods: &[Value], released: Timestamp) -> Vec<Value> {
    let mut history = replica_sets(deployment, released);
    let (name, replicas) = (text(&deployment["metadata"]["name"]), &deployment["spec"]["replicas"]);
    let message = format!("Scaled up replica set {name}-{HASH} from 0 to {replicas}");
    history.push(event(deployment, "ScalingReplicaSet", &message, released));
    for pod in pods {
        let [name, namespace] = ["name", "namespace"].map(|member| text(&pod["metadata"][member]));
        let (node, image) = (text(&pod["spec"]["nodeName"]), &pod["spec"]["containers"][0]["image"]);
        let steps = [
            (
                0,
                "Scheduled",
                format!("Successfully assigned {namespace}/{name} to {node}"),
            ),
            (3, "Pulled", format!("Successfully pulled image {image} in 2.41s")),
            (4, "Started", "Started container app".into()),
        ];
        for (seconds, reason, message) in steps {
            history.push(event(
                pod,
                reason,
                &message,
                released + SignedDuration::from_secs(seconds),
            ));
        }
    }
    history
}

/// Returns the pods that the Deployment had before its last rollout.
pub(super) fn old_pods(deployment: &Value, first_node: usize, released: Timestamp) -> Vec<Value> {
    let (hash, hours) = REVISIONS[1];
    let pods = ready_pods(deployment, first_node, released - SignedDuration::from_hours(hours));
    let pods = json!(pods).to_string().replace(HASH, hash).replace(".1\"", ".0\"");
    serde_json::from_str(&pods).expect("only values have changed")
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn replica_sets(deployment: &Value, released: Timestamp) -> Vec<Value> {
    let (name, mut template) = (
        text(&deployment["metadata"]["name"]),
        deployment["spec"]["template"].clone(),
    );
    let mut sets = Vec::new();
    for (position, (hash, hours)) in REVISIONS.into_iter().enumerate() {
        let container = &mut template["spec"]["containers"][0];
        let image = text(&container["image"]).to_owned();
        match position {
            0 => {}
            1 => container["image"] = format!("{}0", image.strip_suffix('1').unwrap_or(&image)).into(),
            2 => container["resources"]["requests"]["cpu"] = "50m".into(),
            _ => container["image"] = format!("{image}-rc.2").into(),
        }
        let labels = json!({"app": name, "pod-template-hash": hash});
        template["metadata"]["labels"] = labels.clone();
        let replicas = if position == 0 {
            deployment["spec"]["replicas"].clone()
        } else {
            0.into()
        };
        sets.push(json!({
            "apiVersion": "apps/v1", "kind": "ReplicaSet",
            "metadata": {
                "name": format!("{name}-{hash}"), "namespace": deployment["metadata"]["namespace"],
                "creationTimestamp": released - SignedDuration::from_hours(hours),
                "annotations": {"deployment.kubernetes.io/revision": (CURRENT_REVISION - position).to_string()},
                "ownerReferences": [{
                    "apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": deployment["metadata"]["uid"],
                    "controller": true,
                }],
            },
            "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template},
            "status": {"replicas": replicas, "readyReplicas": replicas, "availableReplicas": replicas},
        }));
    }
    sets
}

fn event(object: &Value, reason: &str, message: &str, time: Timestamp) -> Value {
    let [name, namespace] = ["name", "namespace"].map(|member| text(&object["metadata"][member]));
    json!({
        "apiVersion": "v1", "kind": "Event",
        "metadata": {"name": format!("{name}.{}", reason.to_lowercase()), "namespace": namespace},
        "involvedObject": {"kind": object["kind"], "name": name, "namespace": namespace},
        "type": "Normal", "reason": reason, "message": message, "count": 1, "lastTimestamp": time,
    })
}
