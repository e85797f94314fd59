//! Plays the Deployment controller and the kubelet. An image whose tag starts with `bad` does not
//! exist. With a `command`, its container fails because of the command instead.

use kube::{
    Api, Client,
    api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams},
};
use serde_json::{Value, json};
use std::time::Duration;

const REVISION: &str = "deployment.kubernetes.io/revision";
/// Only Deployments with this label get pods.
const SIMULATED: &str = "simulated";

fn resource(kind: &str) -> ApiResource {
    let (group, version) = match kind {
        "Deployment" | "ReplicaSet" => ("apps", "v1"),
        "CronJob" | "Job" => ("batch", "v1"),
        "Lease" => ("coordination.k8s.io", "v1"),
        "Pod" | "ConfigMap" | "Event" | "Node" | "ResourceQuota" | "Secret" | "ServiceAccount" => ("", "v1"),
        "PodDisruptionBudget" => ("policy", "v1"),
        "Role" | "RoleBinding" => ("rbac.authorization.k8s.io", "v1"),
        _ => (opsdeck_resources::GROUP, "v1alpha1"),
    };
    ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind))
}

pub(crate) fn api(client: &Client, kind: &str, namespace: Option<&str>) -> Api<DynamicObject> {
    let resource = resource(kind);
    match namespace {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, &resource),
        None => Api::all_with(client.clone(), &resource),
    }
}

/// Creates or updates an object and its status.
pub(crate) async fn apply(
    client: &Client,
    kind: &str,
    namespace: Option<&str>,
    mut object: Value,
) -> kube::Result<Value> {
    let api = api(client, kind, namespace);
    let name = object["metadata"]["name"].as_str().unwrap().to_owned();
    let status = object.as_object_mut().unwrap().remove("status");
    let mut stored = match api.get_opt(&name).await? {
        Some(_) => api.patch(&name, &PatchParams::default(), &Patch::Merge(object)).await?,
        None => {
            object["kind"] = kind.into();
            object["apiVersion"] = resource(kind).api_version.into();
            api.create(&Default::default(), &serde_json::from_value(object).unwrap())
                .await?
        }
    };
    if let Some(status) = status {
        let patch = Patch::Merge(json!({ "status": status }));
        stored = api.patch_status(&name, &PatchParams::default(), &patch).await?;
    }
    Ok(json!(stored))
}

pub(crate) fn deployment(name: &str, is_simulated: bool) -> Value {
    let labels = json!({ "app": name });
    let containers = json!([{"name": "app", "image": "shop:good"}]);
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": containers}});
    json!({
        "metadata": {"name": name, "labels": {SIMULATED: is_simulated.to_string()}},
        "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template},
    })
}

pub(crate) fn image(deployment: &Value) -> &str {
    deployment["spec"]["template"]["spec"]["containers"][0]["image"]
        .as_str()
        .unwrap()
}

pub(crate) fn tag(deployment: &Value) -> &str {
    image(deployment).rsplit(':').next().unwrap()
}

pub(crate) async fn run(client: Client) {
    let selector = ListParams::default().labels(&format!("{SIMULATED}=true"));
    loop {
        let deployments = api(&client, "Deployment", None).list(&selector).await;
        for deployment in deployments.map(|list| list.items).unwrap_or_default() {
            let deployment = json!(deployment);
            if deployment["status"]["observedGeneration"] != deployment["metadata"]["generation"] {
                // The next round repeats a rollout that has failed.
                let _ = roll_out(&client, &deployment).await;
            }
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

async fn roll_out(client: &Client, deployment: &Value) -> kube::Result<()> {
    let (metadata, tag) = (&deployment["metadata"], tag(deployment));
    let (name, namespace) = (metadata["name"].as_str().unwrap(), metadata["namespace"].as_str());
    let (set_name, works) = (format!("{name}-{tag}"), !tag.starts_with("bad"));
    let own = ListParams::default().labels(&format!("app={name}"));
    let sets = api(client, "ReplicaSet", namespace).list(&own).await?.items;
    if deployment["spec"]["replicas"] == 0 {
        let mut status = json!({"replicas": 0, "readyReplicas": 0, "availableReplicas": 0});
        for set in sets {
            let stopped = json!({"metadata": {"name": set.metadata.name}, "spec": {"replicas": 0}, "status": status});
            apply(client, "ReplicaSet", namespace, stopped).await?;
        }
        let now = DeleteParams::default().grace_period(0);
        api(client, "Pod", namespace).delete_collection(&now, &own).await?;
        (status["updatedReplicas"], status["unavailableReplicas"]) = (0.into(), 0.into());
        status["observedGeneration"] = metadata["generation"].clone();
        let stopped = json!({"metadata": {"name": name}, "status": status});
        return apply(client, "Deployment", namespace, stopped).await.map(drop);
    }
    let revision_of = |set: &DynamicObject| {
        set.metadata.annotations.as_ref().unwrap()[REVISION]
            .parse::<u32>()
            .unwrap()
    };
    let is_current = |set: &DynamicObject| set.metadata.name.as_ref() == Some(&set_name);
    let latest = sets.iter().max_by_key(|set| revision_of(set));
    let revision = latest
        .map_or(1, |set| revision_of(set) + u32::from(!is_current(set)))
        .to_string();

    let mut template = deployment["spec"]["template"].clone();
    template["metadata"]["labels"]["pod-template-hash"] = tag.into();
    let labels = &template["metadata"]["labels"];
    let set = json!({
        "metadata": {
            "name": set_name, "labels": labels, "annotations": {REVISION: revision},
            "ownerReferences": owner("Deployment", metadata),
        },
        "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": template},
        "status": {"replicas": 1, "readyReplicas": u8::from(works), "availableReplicas": u8::from(works)},
    });
    let set = apply(client, "ReplicaSet", namespace, set).await?;
    // The pod of a working revision stays until another one works.
    let mut pods = 1;
    for other in sets
        .iter()
        .filter(|set| !is_current(set) && set.data["spec"]["replicas"] == 1)
    {
        let other_name = other.metadata.name.as_deref().unwrap();
        if !works && other.data["status"]["readyReplicas"] == 1 {
            pods += 1;
            continue;
        }
        let now = DeleteParams::default().grace_period(0);
        let _ = api(client, "Pod", namespace).delete(other_name, &now).await;
        let status = json!({"replicas": 0, "readyReplicas": 0, "availableReplicas": 0});
        let stopped = json!({"metadata": {"name": other_name}, "spec": {"replicas": 0}, "status": status});
        apply(client, "ReplicaSet", namespace, stopped).await?;
    }
    let mut pod = json!({
        "metadata": {"name": set_name, "labels": labels, "ownerReferences": owner("ReplicaSet", &set["metadata"])},
        "status": pod_status(image(deployment), works),
    });
    if let Some(command) = template["spec"]["containers"][0]["command"].get(0).filter(|_| !works) {
        let message = format!("exec: {command}: executable file not found in $PATH");
        pod["status"]["containerStatuses"][0]["state"]["waiting"] =
            json!({"reason": "RunContainerError", "message": message});
    }
    let pod_api = api(client, "Pod", namespace);
    let mut stored = pod_api.get_opt(&set_name).await?;
    // Revisions with the same image share a name, but another command needs another pod.
    let command = &template["spec"]["containers"][0]["command"];
    if stored
        .take_if(|pod| pod.data["spec"]["containers"][0]["command"] != *command)
        .is_some()
    {
        let now = DeleteParams::default().grace_period(0);
        pod_api.delete(&set_name, &now).await?;
    }
    if stored.is_none() {
        pod["spec"] = json!({"nodeName": "one", "containers": template["spec"]["containers"]});
    }
    apply(client, "Pod", namespace, pod).await?;
    let ready = pods - u8::from(!works);
    let status = json!({
        "observedGeneration": metadata["generation"], "replicas": pods, "updatedReplicas": 1,
        "readyReplicas": ready, "availableReplicas": ready, "unavailableReplicas": u8::from(!works),
    });
    let patch = Patch::Merge(json!({"metadata": {"annotations": {REVISION: revision}}, "status": status}));
    let deployments = api(client, "Deployment", namespace);
    deployments
        .patch_status(name, &PatchParams::default(), &patch)
        .await
        .map(drop)
}

pub(crate) fn owner(kind: &str, metadata: &Value) -> Value {
    json!([{"apiVersion": "apps/v1", "kind": kind, "name": metadata["name"], "uid": metadata["uid"], "controller": true}])
}

pub(crate) fn pod_status(image: &str, works: bool) -> Value {
    let state = match works {
        true => json!({"running": {}}),
        false => json!({"waiting": {"reason": "ErrImagePull", "message": format!("{image}: not found")}}),
    };
    let ready = if works { "True" } else { "False" };
    let container =
        json!({"name": "app", "image": image, "imageID": "", "ready": works, "restartCount": 0, "state": state});
    json!({
        "phase": if works { "Running" } else { "Pending" },
        "conditions": [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": ready}],
        "containerStatuses": [container],
    })
}
