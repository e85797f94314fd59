//! A cluster, a Gitea, the stand-ins, and a server with every reader switched on.

use super::plants::Plants;
use crate::{
    gitea::Gitea,
    kubelet_logs,
    rbac::NAMESPACE,
    server::{TestResponse, TestServer},
    source_code::commit,
    testbed::{ADMIN, TestCluster, wait_until},
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use flate2::{Compression, write::GzEncoder};
use jiff::Timestamp;
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams, PostParams},
};
use opsdeck_resources::API_VERSION;
use opsdeck_testkit::{
    model::{KEY, ModelStandIn, NAME},
    receivers::{Chat, Receiver, Vendor},
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, io::Write as _};

const VENDORS: [Vendor; 7] = [
    Vendor::SlackWebhook,
    Vendor::SlackApi,
    Vendor::Teams,
    Vendor::PagerDuty,
    Vendor::Opsgenie,
    Vendor::Webhook,
    Vendor::Chat(Chat::Mattermost),
];
const CHAT_TEMPLATE: &str = r#"{"text": "{{text | markdown | 4000}}"}"#;
const FLAGS: [&str; 13] = [
    "--mcp",
    "--workload-logs",
    "--read-objects",
    "--remediation=all",
    "--git-secrets=git",
    "--allowed-networks=127.0.0.1",
    "--log-audit-events",
    "--investigation-words-in-channels",
    "--investigation-steps=40",
    "--investigation-tokens=10000000",
    "--model-daily-tokens=100000000",
    "--rate-limit-key=1000000",
    "--rate-limit-host=1000000",
];
/// Opsdeck reads the description of a release only for the writes of this field manager.
const HELM: &str = "helm";

pub(super) struct World {
    pub server: TestServer,
    /// The API keys by their names.
    pub keys: BTreeMap<String, String>,
    pub model: ModelStandIn,
    pub receivers: [(Vendor, Receiver); 7],
    pub cluster: TestCluster,
    client: Client,
    bad_release: Value,
    _gitea: Gitea,
}

impl World {
    pub(super) async fn start(plants: &mut Plants) -> Self {
        let sources = plants.load(include_str!("sources.yaml"));
        let (gitea, cluster) = (Gitea::start_empty(100).await, TestCluster::start().await);
        plants.set("$OLD_COMMIT", push(&gitea, &sources["commits"][0]));
        plants.set("$NEW_COMMIT", push(&gitea, &sources["commits"][1]));
        let (url, logs) = (gitea.repository_url(), sources["logs"].clone());
        plants.set("$REPOSITORY", url.clone());
        let port = kubelet_logs::serve(&cluster, move |request| Ok(log(&logs, request))).await;
        plants.set("$KUBELET_PORT", port.to_string());

        let receivers = VENDORS.map(|vendor| (vendor, Receiver::start(vendor).without_rate_limit()));
        plants.add("channel-key", receivers[0].1.secret());
        plants.add("model-key", KEY);
        plants.add("git-token", &gitea.token);

        cluster.install_crds(|_| true).await;
        cluster.create_namespace(NAMESPACE).await;
        let client = cluster.client(ADMIN).await;
        apply_all(&client, HELM, &plants.load(include_str!("healthy.yaml"))).await;
        let git = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": NAMESPACE, "name": "git"},
            "stringData": {"url": url, "token": gitea.token},
        });
        let others = json!([git, policy(&receivers), release(&sources["releases"][0])]);
        apply_all(&client, HELM, &others).await;

        // With the rights of an administrator, only Opsdeck itself keeps a Secret from its users.
        let (model, mut command) = (ModelStandIn::start(), TestServer::command(&cluster.kubeconfig(ADMIN)));
        let grants = json!([{"namespaces": ["shop"], "url": url}]).to_string();
        command
            .args(FLAGS)
            .args(["--source-code", &grants, "--issue-repositories", &grants])
            .args(["--model-url", &model.url(), "--model", NAME])
            .env("OPSDECK_MODEL_KEY", KEY)
            .env("RUST_LOG", "trace");
        let keys = sources["keys"].as_array().unwrap().iter();
        let world = Self {
            server: TestServer::run(command, &sources["keys"].to_string()).await,
            keys: keys.map(|it| (text(&it["name"]), text(&it["key"]))).collect(),
            model,
            receivers,
            cluster,
            client,
            bad_release: release(&sources["releases"][1]),
            _gitea: gitea,
        };
        world.server.wait_until_ready().await;
        wait_until("the healthy state and the channels are known", async || {
            let channels = world.get("/notifications/channels").body;
            channels["spec"]["channels"][VENDORS.len() - 1].is_object()
                && world.get("/diagnosis").body["spec"]["checkedAt"].is_string()
                && world.get("/workloads/cart?namespace=shop").status == 200
        })
        .await;
        world
    }

    /// Reads as the admin.
    pub(super) fn get(&self, path: &str) -> TestResponse {
        let target = format!("/api/v1{path}");
        self.server.send(&self.keys["admin"], "GET", &target, "")
    }

    /// Breaks the workload, and annotates it while its fix waits. Returns the incident and the fix.
    pub(super) async fn deploy_badly(&self, plants: &mut Plants) -> (String, String) {
        apply(&self.client, HELM, self.bad_release.clone()).await;
        apply_all(&self.client, HELM, &plants.load(include_str!("broken.yaml"))).await;
        let incident = || self.get("/incidents?resource=cart").body["items"][0]["name"].clone();
        wait_until("the incident is open", async || incident().is_string()).await;
        let incident = text(&incident());
        let waiting_fix = || {
            let response = self.get(&format!("/incidents/{incident}/fixes?namespace=shop"));
            let mut fixes = response.body["spec"]["items"].as_array().into_iter().flatten();
            let fix = fixes.find(|fix| fix["state"] == "WaitingForApproval");
            fix.cloned().unwrap_or_default()
        };
        wait_until("a fix waits", async || waiting_fix().is_object()).await;

        let annotated = plants.load(include_str!("annotated.yaml"));
        apply_all(&self.client, "kubectl-annotate", &annotated).await;
        let mut fix = Value::Null;
        wait_until("the fix has the last annotation as a remark", async || {
            fix = waiting_fix();
            fix["remarks"].to_string().contains("seen-workload-annotation-here")
        })
        .await;
        let fix = text(&fix["name"]);
        plants.set("$INCIDENT", incident.clone());
        plants.set("$FIX", fix.clone());
        (incident, fix)
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

/// Returns the hash of the new commit.
fn push(gitea: &Gitea, change: &Value) -> String {
    let files = change["files"].as_object().unwrap().iter();
    let files: Vec<_> = files.map(|(path, it)| (path.as_str(), it.as_str().unwrap())).collect();
    commit(gitea, change["message"].as_str().unwrap(), &files)
}

fn log(logs: &Value, request: &str) -> String {
    let time = match kubelet_logs::parameter(request, "timestamps") {
        Some(true) => format!("{:.9} ", Timestamp::now()),
        _ => String::new(),
    };
    let mut logs = logs.as_object().unwrap().iter();
    let (_, log) = logs.find(|(pod, _)| request.contains(&format!("/shop/{pod}"))).unwrap();
    text(log).lines().flat_map(|line| [time.as_str(), line, "\n"]).collect()
}

fn policy(receivers: &[(Vendor, Receiver)]) -> Value {
    let (mut names, mut channels) = (Vec::new(), Vec::new());
    for (number, (vendor, receiver)) in receivers.iter().enumerate() {
        let (name, mut config) = (format!("channel-{number}"), json!(receiver.settings()));
        if matches!(vendor, Vendor::Chat(_)) {
            config["body_template"] = CHAT_TEMPLATE.into();
        }
        channels.push(json!({"name": name, "type": receiver.kind(), "config": config}));
        names.push(name);
    }
    json!({
        "apiVersion": API_VERSION, "kind": "NotificationPolicy", "metadata": {"namespace": NAMESPACE, "name": "all"},
        "spec": {"enabled": true, "channels": channels, "rules": [{"name": "all", "channels": names}]},
    })
}

/// Returns the Secret in which Helm stores a revision.
pub(crate) fn release(revision: &Value) -> Value {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(revision.to_string().as_bytes()).unwrap();
    let entry = BASE64_STANDARD.encode(encoder.finish().unwrap());
    let version = revision["version"].to_string();
    let labels = json!({"owner": HELM, "name": "cart", "status": revision["info"]["status"], "version": version});
    let name = format!("sh.helm.release.v1.cart.v{version}");
    json!({
        "apiVersion": "v1", "kind": "Secret", "type": "helm.sh/release.v1",
        "metadata": {"namespace": "shop", "name": name, "labels": labels}, "stringData": {"release": entry},
    })
}

fn api(client: &Client, object: &Value, namespace: Option<&str>) -> Api<DynamicObject> {
    let api_version = text(&object["apiVersion"]);
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version.as_str()));
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, &text(&object["kind"])));
    match namespace {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, &resource),
        None => Api::all_with(client.clone(), &resource),
    }
}

async fn apply_all(client: &Client, manager: &str, objects: &Value) {
    for object in objects.as_array().unwrap() {
        apply(client, manager, object.clone()).await;
    }
}

/// Creates or merges an object and its status, and fills in the UID of its owner.
async fn apply(client: &Client, manager: &str, mut object: Value) {
    let name = text(&object["metadata"]["name"]);
    let namespace = object["metadata"]["namespace"].as_str().map(str::to_owned);
    if let Some(owner) = object.pointer_mut("/metadata/ownerReferences/0") {
        let (owners, owner_name) = (api(client, owner, namespace.as_deref()), text(&owner["name"]));
        owner["uid"] = json!(owners.get(&owner_name).await.unwrap().metadata.uid);
    }
    let objects = api(client, &object, namespace.as_deref());
    // A new definition is served after a moment.
    let is_served = async || objects.list(&Default::default()).await.is_ok();
    wait_until("the kind is served", is_served).await;
    let status = object.as_object_mut().unwrap().remove("status");
    let merge = PatchParams {
        field_manager: Some(manager.to_owned()),
        ..PatchParams::default()
    };
    if objects.get_opt(&name).await.unwrap().is_some() {
        objects.patch(&name, &merge, &Patch::Merge(object)).await.unwrap();
    } else {
        let create = PostParams {
            field_manager: Some(manager.to_owned()),
            ..PostParams::default()
        };
        let object: DynamicObject = serde_json::from_value(object).unwrap();
        objects.create(&create, &object).await.unwrap();
    }
    if let Some(status) = status {
        let patch = Patch::Merge(json!({ "status": status }));
        let patched = objects.patch_status(&name, &PatchParams::default(), &patch).await;
        patched.unwrap();
    }
}
