//! A tool replaces or deletes the Secrets with the state while the servers run.

use super::{
    lab::{Lab, text},
    workloads::api,
};
use crate::{
    rbac::NAMESPACE,
    server::{INES, MIRA, TestServer},
    testbed::{ADMIN, wait_until},
};
use k8s_openapi::api::{core::v1::Secret, rbac::v1::Role};
use kube::{
    Api, ResourceExt as _,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use opsdeck_resources::API_VERSION;
use opsdeck_testkit::receivers::{Receiver, Vendor};
use serde_json::{Value, json};

const FIXES: &str = "opsdeck-fixes";

struct Installation {
    hook: Receiver,
    secrets: Api<Secret>,
    lab: Lab,
}

impl Installation {
    /// Starts servers with a channel, a freeze and a silence.
    async fn start(replicas: usize) -> Self {
        let lab = Lab::start(replicas, &["--allowed-networks", "127.0.0.1"]).await;
        let hook = Receiver::start(Vendor::Webhook);
        let policy = json!({
            "apiVersion": API_VERSION, "kind": "NotificationPolicy",
            "metadata": {"name": "all", "namespace": NAMESPACE},
            "spec": {
                "enabled": true, "channels": [{"name": "hook", "type": "webhook", "config": hook.settings()}],
                "rules": [{"name": "all", "channels": ["hook"]}],
            },
        });
        lab.cluster.create_objects(vec![policy]).await;
        lab.cluster.create_namespace("bank").await;
        let leader = lab.leader().await;
        let server = lab.servers().remove(leader);
        let frozen = server.post(INES, "/api/v1/fix-settings/freeze", r#"{"namespace": "bank"}"#);
        assert_eq!(frozen.status, 200, "{frozen:?}");
        let silence = r#"{"namespace": "bank", "workload": "web", "reason": "Tests", "duration": "1h"}"#;
        let silenced = server.post(MIRA, "/api/v1/silences", silence);
        assert!(silenced.body["spec"]["id"].is_string(), "{silenced:?}");
        let secrets = Api::namespaced(lab.client.clone(), NAMESPACE);
        let it = Self { hook, secrets, lab };
        let has_channel = async || it.channels().await["since"].to_string().contains("hook");
        wait_until("the channel is on", has_channel).await;
        it
    }

    async fn entry(&self, secret: &str, name: &str) -> Value {
        let data = self.secrets.get(secret).await.unwrap().data;
        let json = data.unwrap_or_default().remove(name);
        json.map_or(Value::Null, |json| serde_json::from_slice(&json.0).unwrap())
    }

    async fn channels(&self) -> Value {
        self.entry("opsdeck-notifications", "channels.json").await
    }

    async fn state(&self) -> Value {
        let control = self.entry(FIXES, "control.json").await;
        let (silences, channels) = (self.entry(FIXES, "silences.json").await, self.channels().await);
        json!([
            control["signingKey"],
            control["freezes"],
            silences["silences"],
            channels["since"]
        ])
    }

    async fn replace(&self, name: &str) {
        let (params, secret) = (PostParams::default(), empty(name));
        self.secrets.replace(name, &params, &secret).await.unwrap();
    }

    fn alarms(&self) -> Vec<Value> {
        let mut list = self.lab.servers()[0].get("/api/v1/incidents?cause=StateLost");
        assert_eq!(list.status, 200, "{list:?}");
        serde_json::from_value(list.body["items"].take()).unwrap_or_default()
    }

    async fn wait_for_message(&self, event: &str) -> Value {
        let find = || {
            let mut messages = self.hook.accepted().into_iter().map(|request| request.json);
            messages.find(|it| it["event"] == event && text(&it["issueName"]).contains("state-lost"))
        };
        wait_until(event, async || find().is_some()).await;
        find().unwrap()
    }
}

fn empty(name: &str) -> Secret {
    serde_json::from_value(json!({"metadata": {"name": name}})).unwrap()
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replaced_secrets_get_their_state_back() {
    let it = Installation::start(2).await;
    let case = it.lab.case("shop").await;
    let fix = case.proposal(&case.break_web().await, 1).await;
    let before = it.state().await;
    for secret in it.secrets.list(&ListParams::default()).await.unwrap() {
        it.replace(&secret.name_any()).await;
    }
    wait_until("the state is back", async || it.state().await == before).await;
    let has_history = async || it.secrets.get("opsdeck-memory-0").await.unwrap().data.is_some();
    wait_until("the change history is back", has_history).await;
    case.approve(MIRA, &fix).await;
    case.wait_for_state(&fix, "Fixed").await;

    // An admin replaces the signing key.
    let patch = Patch::Merge(json!({"stringData": {"control.json": "{}"}}));
    it.secrets.patch(FIXES, &PatchParams::default(), &patch).await.unwrap();
    wait_until("there is a key", async || it.state().await[0].is_string()).await;
    let key = it.state().await[0].take();
    assert_ne!(key, before[0]);
    for server in it.lab.servers() {
        let settings = server.get("/api/v1/fix-settings");
        assert!(!settings.text.contains("bank"), "{settings:?}");
    }
    it.replace(FIXES).await;
    wait_until("the new key is back", async || it.state().await[0] == key).await;
    assert_eq!(it.alarms(), Vec::<Value>::new());
}

#[ignore = "slow: waits for timers"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleted_secret_pages_until_recreated() {
    let it = Installation::start(2).await;
    let before = it.state().await;
    it.secrets.delete(FIXES, &DeleteParams::default()).await.unwrap();
    let message = it.wait_for_message("opened").await;
    let cause = text(&message["cause"]);
    assert!(cause.contains("back into the Secret opsdeck-fixes"), "{message}");
    assert!(it.lab.servers()[0].get("/api/v1/fix-settings").text.contains("bank"));

    it.secrets.create(&PostParams::default(), &empty(FIXES)).await.unwrap();
    it.wait_for_message("resolved").await;
    assert_eq!((it.state().await, it.alarms().len()), (before, 1));
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn faster_new_pod_pages_with_losses() {
    let it = Installation::start(1).await;
    // The old server may not write any more, so the new one is sure to be faster.
    let roles = Api::<Role>::namespaced(it.lab.client.clone(), NAMESPACE);
    let mut rules = json!(roles.get("opsdeck").await.unwrap().rules);
    for rule in rules.as_array_mut().unwrap() {
        if rule["resourceNames"][0] == FIXES {
            rule["verbs"] = json!(["get"]);
        }
    }
    let patch = Patch::Merge(json!({ "rules": rules }));
    roles.patch("opsdeck", &PatchParams::default(), &patch).await.unwrap();
    let old = it.lab.servers().remove(0);
    let freeze = || old.post(INES, "/api/v1/fix-settings/freeze", r#"{"namespace": "bank"}"#);
    wait_until("the write is refused", async || freeze().status == 503).await;
    it.replace(FIXES).await;

    let _new = TestServer::start_replica(&it.lab.cluster.kubeconfig(ADMIN), "new").await;
    wait_until("an incident is open", async || !it.alarms().is_empty()).await;
    it.wait_for_message("opened").await;
    let issues = api(&it.lab.client, "Issue", Some(NAMESPACE));
    let name = text(&it.alarms()[0]["name"]);
    wait_until("the incident lists the losses", async || {
        let issue = json!(issues.get(&name).await.unwrap()).to_string();
        let losses = [
            "The signing key is lost",
            "namespace bank has ended",
            "Lost silences: 1.",
        ];
        losses.iter().all(|loss| issue.contains(loss))
    })
    .await;
}
