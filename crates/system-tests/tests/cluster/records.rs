//! The records on an Issue that somebody else edits or fills.

use crate::{
    objects::objects,
    rbac::{NAMESPACE, apply_manifests},
    server::{MIRA, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use jiff::Timestamp;
use k8s_openapi::{ByteString, api::core::v1::Secret};
use kube::{
    Api,
    api::{DeleteParams, DynamicObject, Patch, PatchParams},
};
use opsdeck_cluster::{Permissions, rbac_manifests};
use opsdeck_resources::{API_VERSION, Kind};
use opsdeck_testkit::{
    model::{KEY, ModelStandIn, NAME},
    receivers::{Receiver, Vendor},
};
use serde_json::{Value, json};
use std::{fs, path::PathBuf};
use tempfile::NamedTempFile;

const DELIVERIES: &str = "opsdeck.io/notifications";
const SIGNATURE: &str = "opsdeck.io/records-signature";
const MARK: &str = "recordsSignedWith";

/// A cluster whose only channel gets every incident.
struct Installation {
    hook: Receiver,
    model: ModelStandIn,
    model_key: NamedTempFile,
    issues: Api<DynamicObject>,
    secrets: Api<Secret>,
    kubeconfig: PathBuf,
    cluster: TestCluster,
}

impl Installation {
    /// `fixes_secret` is the Secret that the server may use.
    async fn start(fixes_secret: &str) -> Self {
        let cluster = TestCluster::start().await;
        cluster.install_crds(|_| true).await;
        let rbac = rbac_manifests(NAMESPACE, &[], Permissions::default()).replace("opsdeck-fixes", fixes_secret);
        let kubeconfig = cluster.kubeconfig(&apply_manifests(&cluster, &rbac).await);
        let (hook, model_key) = (Receiver::start(Vendor::Webhook), NamedTempFile::new().unwrap());
        fs::write(&model_key, KEY).unwrap();
        (cluster.create_objects(vec![policy(NAMESPACE, &["hook".into()], &hook)])).await;
        cluster.create_namespace("shop").await;
        let client = cluster.client(ADMIN).await;
        Self {
            hook,
            model: ModelStandIn::start(),
            model_key,
            issues: objects(&client, Kind::Issue, Some("shop")),
            secrets: Api::namespaced(client, NAMESPACE),
            kubeconfig,
            cluster,
        }
    }

    async fn serve(&self) -> TestServer {
        let (url, key) = (self.model.url(), self.model_key.path().display());
        let args = format!(
            "--controllers notifications,escalations,explanations --allowed-networks 127.0.0.1 --drain-delay 0 \
             --model-url {url} --model {NAME} --model-key-file {key}"
        );
        let server = TestServer::start_replica_with(&self.kubeconfig, "one", &Vec::from_iter(args.split(' '))).await;
        server.wait_until_ready().await;
        wait_until("the channel is on", async || self.state().await["since"].is_object()).await;
        server
    }

    async fn state(&self) -> Value {
        let data = self.secrets.get("opsdeck-notifications").await.unwrap().data;
        let state = data.unwrap_or_default().remove("channels.json");
        state.map_or(Value::Null, |state| serde_json::from_slice(&state.0).unwrap())
    }

    async fn wait_until_signed(&self) {
        wait_until("all records are signed", async || self.state().await[MARK].is_string()).await;
    }

    async fn open(&self, name: &str, workload: &str, annotations: Value) {
        let resource = json!({"kind": "Deployment", "name": workload, "namespace": "shop"});
        let spec = json!({"severity": "high", "source": "watcher", "resource": resource, "description": "Down"});
        let mut issue = object("Issue", "shop", name, spec);
        issue["metadata"]["annotations"] = annotations;
        self.cluster.create_objects(vec![issue]).await;
    }

    async fn annotations(&self, name: &str) -> Value {
        json!(self.issues.get(name).await.unwrap().metadata.annotations)
    }

    async fn annotate(&self, name: &str, annotations: Value) {
        self.patch(name, json!({"metadata": {"annotations": annotations}}))
            .await;
    }

    async fn patch(&self, name: &str, patch: Value) {
        let (params, patch) = (PatchParams::default(), Patch::Merge(patch));
        self.issues.patch(name, &params, &patch).await.unwrap();
    }

    /// Waits until the stored deliveries contain `text`, and none is pending.
    async fn settled(&self, name: &str, text: &str) -> Value {
        let is_settled = |record: &str| record.contains(text) && !record.contains("pending");
        wait_until(text, async || {
            self.annotations(name).await[DELIVERIES]
                .as_str()
                .is_some_and(is_settled)
        })
        .await;
        self.annotations(name).await
    }

    /// Waits for the last of the messages about an incident, and compares all. An SLA can be
    /// breached before its warning is sent, so warnings are left out.
    async fn assert_sent(&self, name: &str, expected: &[&str]) {
        let events = || -> Vec<_> {
            let messages = self.hook.accepted().into_iter().map(|request| request.json);
            let own = messages.filter(|message| message["issueName"] == name && message["event"] != "sla_warning");
            own.map(|message| message["event"].as_str().unwrap().to_owned())
                .collect()
        };
        wait_until(name, async || {
            events().last().map(String::as_str) == expected.last().copied()
        })
        .await;
        assert_eq!(events(), expected, "{name}");
    }
}

fn object(kind: &str, namespace: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": API_VERSION, "kind": kind, "metadata": {"name": name, "namespace": namespace}, "spec": spec})
}

fn policy(namespace: &str, names: &[String], receiver: &Receiver) -> Value {
    let channel = |name| json!({"name": name, "type": "webhook", "config": receiver.settings()});
    let spec = json!({
        "enabled": true, "channels": Vec::from_iter(names.iter().map(channel)),
        "rules": [{"name": "all", "channels": names}],
    });
    object("NotificationPolicy", namespace, "team", spec)
}

async fn wait_for_text(server: &TestServer, path: &str, text: &str) {
    let path = format!("/api/v1/{path}");
    server.wait_until(&path, |response| response.text.contains(text)).await;
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn edited_records_change_nothing() {
    let it = Installation::start("opsdeck-fixes").await;
    let server = it.serve().await;
    let mut throttled = policy(NAMESPACE, &["hook".into()], &it.hook);
    throttled["spec"]["throttle"] = json!({"maxPerHour": 2});
    let policies = objects(
        &it.cluster.client(ADMIN).await,
        Kind::NotificationPolicy,
        Some(NAMESPACE),
    );
    (policies
        .patch("team", &PatchParams::default(), &Patch::Merge(throttled))
        .await)
        .unwrap();
    it.wait_until_signed().await;
    it.open("web", "web", json!({})).await;
    let earlier = it.settled("web", "opened").await;

    it.open("copy", "copy", earlier.clone()).await;
    it.assert_sent("copy", &["opened"]).await;

    it.patch("web", json!({"spec": {"severity": "critical"}})).await;
    let latest = it.settled("web", "more_severe").await;
    let imported = json!({"opsdeck.io/imported-at": "2999-01-01T00:00:00Z"});
    for edit in [
        earlier,
        json!({DELIVERIES: null, SIGNATURE: null}),
        json!({DELIVERIES: "{"}),
        imported,
    ] {
        it.annotate("web", edit).await;
        wait_until("it is put back", async || {
            it.annotations("web").await[DELIVERIES] == latest[DELIVERIES]
        })
        .await;
    }
    server.terminate();

    let question = json!({"model": NAME, "requestedBy": "admin", "requestedAt": Timestamp::now()});
    let mut answered = question.clone();
    answered["answer"] = json!({"analysis": "Forged", "recommendations": [], "actions": [], "refusedActions": []});
    let forged =
        json!({"opsdeck.io/explanation-a": question.to_string(), "opsdeck.io/explanation-b": answered.to_string()});
    it.annotate("web", forged).await;
    let server = it.serve().await;
    assert_eq!(
        server.get("/api/v1/incidents/web/explanations").body["spec"]["items"],
        json!([])
    );
    wait_for_text(&server, "warnings", "shop/web has records that Opsdeck has not signed").await;
    assert_eq!(server.post(MIRA, "/api/v1/incidents/copy/explanations", "").status, 200);
    wait_for_text(&server, "incidents/copy/explanations", "Answered").await;
    assert_eq!(it.model.requests().len(), 1);

    // The new leader notices a deletion only once its channels are on, which a message shows.
    it.open("probe", "probe", json!({})).await;
    it.assert_sent("probe", &["opened"]).await;
    // The successor of a deleted incident inherits its count.
    it.issues.delete("web", &DeleteParams::default()).await.unwrap();
    it.assert_sent("web", &["opened", "more_severe", "resolved"]).await;
    it.open("again", "web", json!({})).await;
    it.settled("again", "maxPerHour").await;
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unsigned_records_continue_after_upgrade() {
    let it = Installation::start("opsdeck-fixes").await;
    let server = it.serve().await;
    it.open("web", "web", json!({})).await;
    let record = it.settled("web", "opened").await[DELIVERIES].take();
    server.terminate();

    // Leaves the state of a release that does not sign, and that knows one more event.
    let record = record.as_str().unwrap().replace("\"opened\"", "\"future\"");
    it.annotate("web", json!({DELIVERIES: record, SIGNATURE: null})).await;
    let mut state = it.state().await;
    state.as_object_mut().unwrap().remove(MARK);
    let patch = Patch::Merge(json!({"data": {"channels.json": ByteString(state.to_string().into())}}));
    (it.secrets
        .patch("opsdeck-notifications", &PatchParams::default(), &patch)
        .await)
        .unwrap();

    let server = it.serve().await;
    it.wait_until_signed().await;
    server.terminate();
    let server = it.serve().await;
    assert_eq!(server.post(MIRA, "/api/v1/incidents/web/acknowledge", "").status, 200);
    it.assert_sent("web", &["opened", "acknowledged"]).await;
    assert!(it.settled("web", "acknowledged").await.to_string().contains("future"));
}

#[ignore = "slow: writes many or large objects"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_issue_and_channels_stop_nothing() {
    let it = Installation::start("opsdeck-fixes").await;
    let server = it.serve().await;
    let own = Receiver::start(Vendor::Webhook);
    let names = Vec::from_iter(
        ["x".repeat(140_000)]
            .into_iter()
            .chain((0..51).map(|number| number.to_string())),
    );
    let limits = json!({"severity": "high", "responseTime": "2s", "resolutionTime": "1h"});
    let objects = vec![
        policy("shop", &names, &own),
        object("IncidentSLA", NAMESPACE, "gold", limits),
    ];
    it.cluster.create_objects(objects).await;
    wait_for_text(&server, "notifications/channels", "more than 253 bytes").await;
    wait_for_text(&server, "notifications/channels", "more than 50 channels").await;

    it.open("full", "full", json!({"filler": "x".repeat(256 * 1024 - 10)}))
        .await;
    it.assert_sent("full", &["opened", "sla_breached"]).await;
    wait_for_text(&server, "controllers", "cannot be stored in their incident").await;
    it.annotate("full", json!({"filler": null})).await;
    assert_eq!(server.post(MIRA, "/api/v1/incidents/full/resolve", "{}").status, 200);
    it.assert_sent("full", &["opened", "sla_breached", "resolved"]).await;
    it.settled("full", "sla_breached").await;
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unreadable_record_without_key_still_pages() {
    let it = Installation::start("other").await;
    let server = it.serve().await;
    let newer = r#"{"recordVersion":2}"#;
    it.open("web", "web", json!({DELIVERIES: newer})).await;
    it.assert_sent("web", &["opened"]).await;
    assert_eq!(server.post(MIRA, "/api/v1/incidents/web/acknowledge", "").status, 200);
    it.assert_sent("web", &["opened", "acknowledged"]).await;
    assert_eq!(it.annotations("web").await[DELIVERIES], newer);
    wait_for_text(&server, "warnings", "version 2 of a later release").await;
    wait_for_text(&server, "warnings", "can forge its deliveries").await;
}

#[tokio::test]
#[ignore = "needs etcd and kube-apiserver"]
async fn silence_survives_restart_and_backup() {
    let installation = Installation::start("opsdeck-fixes").await;
    let body = r#"{"namespace": "shop", "workload": "web", "reason": "Tests", "duration": "1h"}"#;
    let created = installation.serve().await.post(MIRA, "/api/v1/silences", body);
    let target = format!("/api/v1/silences/{}", created.body["spec"]["id"].as_str().unwrap());
    let (admin, secret) = (
        installation.cluster.kubeconfig(ADMIN),
        format!("--fixes-secret={NAMESPACE}/opsdeck-fixes"),
    );
    let backup = crate::backup::export(&admin, &[&secret]).stdout;

    let server = installation.serve().await;
    installation.open("down", "web", json!({})).await;
    server
        .wait_until("/api/v1/incidents/down/notifications", |it| {
            it.text.contains("A silence")
        })
        .await;
    assert!(installation.hook.requests().is_empty());
    assert_eq!(server.send(MIRA, "DELETE", &target, "").status, 200);
    installation.hook.wait_for(1).await;
    assert_eq!(crate::backup::import(&admin, &backup, &[&secret]).code, 0);
    assert_eq!(server.send(MIRA, "DELETE", &target, "").status, 200);
    let declared = server.post(
        MIRA,
        "/api/v1/incidents/declare",
        r#"{"title": "Down", "namespace": "shop"}"#,
    );
    assert_eq!(declared.body["spec"]["state"], "Detected", "{}", declared.text);
}
