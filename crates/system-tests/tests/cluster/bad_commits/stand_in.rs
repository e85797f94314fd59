//! Plays Argo CD and Flux: applies a commit, prunes, and reverts changes that are not in Git.

use super::{
    group_and_version, items, kubelet, now,
    render::{Renderer, roots},
    repository::Repository,
    run,
    status::{self, Reconciliation},
    text,
};
use crate::testbed::{ADMIN, TestCluster, wait_until};
use kube::{
    Api, Client,
    api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, Patch, PatchParams},
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, fs};
use tempfile::NamedTempFile;

const KINDS: [(&str, &str, &str); 5] = [
    ("argoproj.io", "v1alpha1", "Application"),
    ("argoproj.io", "v1alpha1", "ApplicationSet"),
    ("source.toolkit.fluxcd.io", "v1", "GitRepository"),
    ("kustomize.toolkit.fluxcd.io", "v1", "Kustomization"),
    ("helm.toolkit.fluxcd.io", "v2", "HelmRelease"),
];

pub(super) struct StandIn<'a> {
    pub renderer: Renderer,
    cluster: &'a TestCluster,
    client: Client,
    /// The objects of the last sync, by the UID of their owner.
    applied: BTreeMap<String, Vec<Value>>,
}

impl<'a> StandIn<'a> {
    pub(super) async fn install(cluster: &'a TestCluster, repository: &Repository) -> Self {
        let client = cluster.client(ADMIN).await;
        for (group, version, kind) in KINDS {
            let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
            apply_server_side(&client, "kubectl", &definition(&resource)).await;
            let objects = Api::<DynamicObject>::all_with(client.clone(), &resource);
            wait_until("the kind is served", async || {
                objects.list(&Default::default()).await.is_ok()
            })
            .await;
        }
        let (mut renderer, files) = (Renderer::default(), repository.files());
        for (_, objects) in renderer.owners(&files, "production").unwrap() {
            cluster
                .create_namespace(text(&objects[0]["metadata"]["namespace"]))
                .await;
        }
        for root in roots(&files, "production") {
            apply_server_side(&client, "kubectl", &root).await;
        }
        Self {
            renderer,
            cluster,
            client,
            applied: BTreeMap::new(),
        }
    }

    /// Reconciles all owners with the head of the branch. Returns the number of unhealthy ones.
    pub(super) async fn sync(&mut self, repository: &Repository) -> usize {
        let (files, commit, mut unhealthy) = (repository.files(), repository.head(), 0);
        let mut owners = self.renderer.owners(&files, "production").unwrap();
        let source = roots(&files, "production")
            .into_iter()
            .find(|root| root["kind"] == "GitRepository");
        owners.insert(0, (source.unwrap(), Vec::new()));
        for (owner, mut objects) in owners {
            let (owner, started_at) = (self.live(&owner).await, now());
            objects.iter_mut().for_each(|object| mark(object, &owner));
            let (changed, pruned) = self.apply_and_prune(&owner, &objects).await;
            let mut is_healthy = true;
            for deployment in objects.iter().filter(|object| object["kind"] == "Deployment") {
                is_healthy &= kubelet::roll_out(&self.client, &self.live(deployment).await)
                    .await
                    .unwrap();
            }
            unhealthy += usize::from(!is_healthy);
            let done = Reconciliation {
                owner: &owner,
                files: &files,
                commit: &commit,
                objects,
                changed,
                pruned,
                is_healthy,
                started_at,
            };
            let (api, name) = address(&self.client, &owner);
            let patch = Patch::Merge(json!({"status": status::after(&done)}));
            let written = match text(&owner["kind"]) {
                "Application" => {
                    api.patch(name, &PatchParams::apply("argocd-application-controller"), &patch)
                        .await
                }
                _ => {
                    api.patch_status(name, &PatchParams::apply(manager(&owner)), &patch)
                        .await
                }
            };
            written.unwrap();
        }
        unhealthy
    }

    /// Returns the changed and the pruned objects.
    async fn apply_and_prune(&mut self, owner: &Value, objects: &[Value]) -> (Vec<Value>, Vec<Value>) {
        let uid = text(&owner["metadata"]["uid"]).to_owned();
        let mut previous = self.applied.insert(uid, objects.to_vec()).unwrap_or_default();
        let heals = owner["kind"] == "Kustomization" || owner["spec"]["syncPolicy"]["automated"]["selfHeal"] == true;
        let mut changed = Vec::new();
        for object in objects {
            if !previous.contains(object) || (heals && !contains(&self.live(object).await, object)) {
                changed.push(object.clone());
            }
        }
        if owner["kind"] != "Application" {
            for object in &changed {
                apply_server_side(&self.client, manager(owner), object).await;
            }
        } else if !changed.is_empty() {
            // By default, Argo CD applies on the client, with the code of kubectl.
            let file = NamedTempFile::new().unwrap();
            fs::write(
                &file,
                json!({"apiVersion": "v1", "kind": "List", "items": changed}).to_string(),
            )
            .unwrap();
            let script = "kubectl apply --validate=false --openapi-patch=false --field-manager \"$0\" -f \"$1\"";
            run(self.cluster.shell(script).arg(manager(owner)).arg(file.path())).unwrap();
        }
        previous.retain(|old| {
            objects
                .iter()
                .all(|new| status::inventory_id(new) != status::inventory_id(old))
        });
        for object in &previous {
            let (api, name) = address(&self.client, object);
            api.delete(name, &DeleteParams::default()).await.unwrap();
        }
        (changed, previous)
    }

    async fn live(&self, object: &Value) -> Value {
        let (api, name) = address(&self.client, object);
        json!(api.get_opt(name).await.unwrap())
    }
}

pub(super) async fn apply_server_side(client: &Client, manager: &str, object: &Value) {
    let ((api, name), params) = (address(client, object), PatchParams::apply(manager).force());
    api.patch(name, &params, &Patch::Apply(object)).await.unwrap();
}

fn address<'a>(client: &Client, object: &'a Value) -> (Api<DynamicObject>, &'a str) {
    let (group, version) = group_and_version(object);
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, text(&object["kind"])));
    let api = match object["metadata"]["namespace"].as_str() {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, &resource),
        None => Api::all_with(client.clone(), &resource),
    };
    (api, text(&object["metadata"]["name"]))
}

fn manager(owner: &Value) -> &'static str {
    match text(&owner["kind"]) {
        "Application" => "argocd-controller",
        "ApplicationSet" => "argocd-applicationset-controller",
        "Kustomization" => "kustomize-controller",
        "HelmRelease" => "helm-controller",
        _ => "source-controller",
    }
}

/// Adds the marks by which an owner tracks its object.
fn mark(object: &mut Value, owner: &Value) {
    let kind = format!("{}/{}", group_and_version(object).0, text(&object["kind"]));
    let (metadata, name) = (&mut object["metadata"], text(&owner["metadata"]["name"]));
    match text(&owner["kind"]) {
        "Application" => {
            let id = format!(
                "{name}:{kind}:{}/{}",
                text(&metadata["namespace"]),
                text(&metadata["name"])
            );
            metadata["annotations"]["argocd.argoproj.io/tracking-id"] = id.into();
        }
        "ApplicationSet" => {
            metadata["ownerReferences"] = json!([{
                "apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name,
                "uid": owner["metadata"]["uid"], "controller": true,
            }]);
        }
        kind => {
            for key in ["name", "namespace"] {
                let value = &owner["metadata"][key];
                metadata["labels"][format!("{}/{key}", group_and_version(owner).0)] = value.clone();
                if kind == "HelmRelease" {
                    metadata["annotations"][format!("meta.helm.sh/release-{key}")] = value.clone();
                    metadata["labels"]["app.kubernetes.io/managed-by"] = "Helm".into();
                }
            }
        }
    }
}

/// Compares without the fields that only the live object has, such as defaults.
fn contains(live: &Value, desired: &Value) -> bool {
    match desired {
        Value::Object(members) => members.iter().all(|(key, value)| contains(&live[key], value)),
        Value::Array(list) => {
            items(live).len() == list.len() && items(live).iter().zip(list).all(|(a, b)| contains(a, b))
        }
        _ => live == desired,
    }
}

fn definition(resource: &ApiResource) -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let mut version = json!({"name": resource.version, "served": true, "storage": true, "schema": schema});
    if resource.kind != "Application" {
        version["subresources"] = json!({"status": {}});
    }
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{}.{}", resource.plural, resource.group)},
        "spec": {
            "group": resource.group, "scope": "Namespaced", "versions": [version],
            "names": {"kind": resource.kind, "plural": resource.plural},
        },
    })
}
