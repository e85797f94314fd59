//! Gives the simulated Deployments their revisions, as the controller of Kubernetes does.

use jiff::Timestamp;
use serde_json::{Value, json};

const REVISION: &str = "deployment.kubernetes.io/revision";
const HASH_LABEL: &str = "pod-template-hash";

/// Makes the pod template of the Deployment at `index` its newest revision. A rollback reuses the
/// ReplicaSet that has this template.
pub(super) fn add(objects: &mut Vec<Value>, index: usize, now: Timestamp) {
    let deployment = objects[index].clone();
    let (meta, template) = (&deployment["metadata"], &deployment["spec"]["template"]);
    let is_owned = |it: &Value| {
        it["kind"] == "ReplicaSet"
            && it["metadata"]["namespace"] == meta["namespace"]
            && it["metadata"]["ownerReferences"][0]["name"] == meta["name"]
    };
    let Some(newest) = objects.iter().filter(|it| is_owned(it)).max_by_key(|it| number(it)) else {
        return;
    };
    if has_template(newest, template) {
        return;
    }
    let (mut new, next) = (newest.clone(), number(newest) + 1);
    let reused = objects.iter().position(|it| is_owned(it) && has_template(it, template));
    let position = reused.unwrap_or_else(|| {
        let hash = format!("5c8d7f{next:04}");
        new["metadata"]["name"] = format!("{}-{hash}", meta["name"].as_str().unwrap_or_default()).into();
        new["metadata"]["uid"] = new["metadata"]["name"].clone();
        new["metadata"]["annotations"] = json!({});
        new["spec"]["template"] = template.clone();
        new["spec"]["template"]["metadata"]["labels"][HASH_LABEL] = hash.into();
        objects.push(new);
        objects.len() - 1
    });
    // The simulated pods do not tell when a reused ReplicaSet has started again.
    objects[position]["metadata"]["creationTimestamp"] = json!(now);
    objects[position]["spec"]["replicas"] = deployment["spec"]["replicas"].clone();
    for changed in [position, index] {
        objects[changed]["metadata"]["annotations"][REVISION] = next.to_string().into();
    }
}

fn number(replica_set: &Value) -> u64 {
    let text = replica_set["metadata"]["annotations"][REVISION].as_str();
    text.and_then(|text| text.parse().ok()).unwrap_or_default()
}

fn has_template(replica_set: &Value, template: &Value) -> bool {
    let mut own = replica_set["spec"]["template"].clone();
    if let Some(Value::Object(labels)) = own.pointer_mut("/metadata/labels") {
        labels.remove(HASH_LABEL);
    }
    own == *template
}
