//! A change gets exactly one audit event, although writes fail and the server is killed.

use crate::{
    catalog::{address, issue},
    objects::{objects, put},
    rbac::{NAMESPACE, apply_rbac_with},
    server::{KEYS, MIRA, TestServer, without_takeover},
    testbed::{ADMIN, TestCluster, wait_until},
};
use k8s_openapi::api::{admissionregistration::v1::ValidatingWebhookConfiguration, core::v1::Secret};
use kube::{
    Api, Client,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use opsdeck_cluster::Permissions;
use opsdeck_resources::{GROUP, Kind};
use opsdeck_testkit::client;
use serde_json::{Value, json};
use std::{
    sync::{Arc, Mutex},
    thread,
};
use tokio::net::{TcpListener, TcpStream};

/// An admission webhook for audit events, and for the incidents whose label `block` is `object` or
/// `status`. It never accepts a write.
struct Gate {
    /// The connections of the held writes. None while writes fail at once.
    held: Arc<Mutex<Option<Vec<TcpStream>>>>,
    webhooks: Api<ValidatingWebhookConfiguration>,
}

impl Gate {
    async fn close(client: &Client) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        let held = Arc::new(Mutex::new(None::<Vec<_>>));
        let connections = held.clone();
        tokio::spawn(async move {
            while let Ok((connection, _)) = listener.accept().await {
                if let Some(held) = &mut *connections.lock().unwrap() {
                    held.push(connection);
                }
            }
        });
        let webhook = |name: &str, resource: &str, labels: Value| {
            json!({
                "name": format!("{name}.example.com"), "clientConfig": {"url": url}, "timeoutSeconds": 30,
                "sideEffects": "None", "admissionReviewVersions": ["v1"], "objectSelector": {"matchLabels": labels},
                "rules": [{"apiGroups": [GROUP], "apiVersions": ["*"], "operations": ["*"], "resources": [resource]}],
            })
        };
        let configuration = json!({"metadata": {"name": "gate"}, "webhooks": [
            webhook("events", "auditevents", json!({})),
            webhook("object", "issues", json!({"block": "object"})),
            webhook("status", "issues/status", json!({"block": "status"})),
        ]});
        let webhooks = Api::all(client.clone());
        let configuration = serde_json::from_value(configuration).unwrap();
        webhooks.create(&PostParams::default(), &configuration).await.unwrap();
        let issues = objects(client, Kind::Issue, Some("shop"));
        let (params, probe) = (PatchParams::default().dry_run(), Patch::Merge(json!({})));
        let is_active = async || issues.patch("unchanged", &params, &probe).await.is_err();
        wait_until("the webhook is active", is_active).await;
        Self { held, webhooks }
    }

    fn hold(&self) {
        *self.held.lock().unwrap() = Some(Vec::new());
    }

    async fn open(self) {
        *self.held.lock().unwrap() = None;
        self.webhooks.delete("gate", &DeleteParams::default()).await.unwrap();
    }
}

async fn stored(client: &Client, kind: Kind, name: &str) -> Value {
    json!(objects(client, kind, Some("shop")).get_opt(name).await.unwrap())
}

async fn secret(client: &Client, name: &str) -> Vec<String> {
    let secret: Secret = Api::namespaced(client.clone(), NAMESPACE).get(name).await.unwrap();
    let values = secret.data.unwrap_or_default().into_values();
    values.map(|value| String::from_utf8(value.0).unwrap()).collect()
}

async fn events(client: &Client) -> Vec<Value> {
    let all = objects(client, Kind::AuditEvent, None);
    let events = all.list(&ListParams::default()).await.unwrap();
    events.iter().map(|event| event.data["spec"].clone()).collect()
}

/// Returns the type, the object and the author of an event.
fn summary(event: &Value) -> String {
    let parts = [&event["eventType"], &event["resource"]["name"], &event["actor"]["name"]];
    parts.map(|part| part.as_str().unwrap()).join(" ")
}

fn runbook() -> Value {
    json!({
        "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"},
        "steps": [{"name": "Restart", "action": "RestartDeployment"}],
    })
}

async fn create_objects(client: &Client) {
    for (name, block, severity) in [
        ("undone", "", "high"),
        ("acknowledged", "", "high"),
        ("critical", "", "critical"),
        ("unannotated", "object", "high"),
        ("unchanged", "object", "high"),
        ("unresolved", "status", "high"),
    ] {
        let mut incident = issue();
        incident["metadata"]["labels"]["block"] = block.into();
        incident["spec"]["severity"] = severity.into();
        put(client, &address(Kind::Issue, name), incident).await;
    }
    put(client, &address(Kind::Runbook, "old"), json!({"spec": runbook()})).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: kills and restarts servers"]
async fn stored_changes_are_audited_after_kill() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let permissions = Permissions {
        diagnosis: true,
        ..Permissions::default()
    };
    let kubeconfig = cluster.kubeconfig(&apply_rbac_with(&cluster, permissions).await);
    let client = cluster.client(ADMIN).await;
    create_objects(&client).await;
    let server = TestServer::start_with(&kubeconfig, KEYS, &[&without_takeover()]).await;
    server.wait_until_ready().await;
    let gate = Gate::close(&client).await;

    // The second change removes every trace of the first one.
    for action in ["acknowledge", "unacknowledge"] {
        let response = server.post(MIRA, &format!("/api/v1/incidents/undone/{action}"), "");
        assert_eq!(response.status, 200, "{response:?}");
    }

    gate.hold();
    let mut new_runbook = runbook();
    (new_runbook["name"], new_runbook["namespace"]) = ("new".into(), "shop".into());
    let listener = server.url().trim_start_matches("http://").parse().unwrap();
    for (method, path, body) in [
        ("POST", "incidents/acknowledged/acknowledge", json!({})),
        ("POST", "incidents/critical/resolve", json!({})),
        ("POST", "incidents/unannotated/resolve", json!({})),
        ("POST", "incidents/unchanged/acknowledge", json!({})),
        ("POST", "incidents/unresolved/resolve", json!({})),
        ("POST", "runbooks", new_runbook),
        ("DELETE", "runbooks/old?namespace=shop", json!({})),
        ("POST", "fix-settings/freeze", json!({})),
    ] {
        let (target, body) = (format!("/api/v1/{path}"), body.to_string());
        thread::spawn(move || client::send(listener, method, &target, &[("x-api-key", MIRA)], &body));
    }
    wait_until("all writes wait for the webhook", async || {
        let journal = secret(&client, "opsdeck-audit").await.concat();
        journal.contains("\"unchanged\"")
            && journal.contains("\"unresolved\"")
            && secret(&client, "opsdeck-fixes").await.concat().contains(MIRA)
            && stored(&client, Kind::Issue, "acknowledged").await["metadata"]["annotations"].is_object()
            && stored(&client, Kind::Issue, "unannotated").await["status"].is_object()
            && stored(&client, Kind::PostMortem, "pm-critical").await["status"].is_object()
            && stored(&client, Kind::Runbook, "new").await.is_object()
            && stored(&client, Kind::Runbook, "old").await.is_null()
    })
    .await;
    drop(server);
    assert_eq!(events(&client).await, [Value::Null; 0]);
    gate.open().await;

    let args = ["--controllers", "incidents,remediation"];
    let (server, _other) = tokio::join!(
        TestServer::start_replica_with(&kubeconfig, "one", &args),
        TestServer::start_replica_with(&kubeconfig, "two", &args),
    );
    wait_until("only the two unstored changes remain", async || {
        let has_freeze_event = !secret(&client, "opsdeck-fixes").await.concat().contains("fixes_frozen");
        has_freeze_event && secret(&client, "opsdeck-audit").await.len() == 2
    })
    .await;
    let events = events(&client).await;
    let mut summaries: Vec<_> = events.iter().map(summary).collect();
    summaries.sort();
    assert_eq!(
        summaries,
        [
            "fixes_frozen cluster sre-mira",
            "issue_acknowledged acknowledged sre-mira",
            "issue_acknowledged undone sre-mira",
            "issue_resolved critical sre-mira",
            "issue_resolved unannotated sre-mira",
            "issue_unacknowledged undone sre-mira",
            "postmortem_created pm-critical postmortems-controller",
            "runbook_created new sre-mira",
            "runbook_deleted old sre-mira",
        ]
    );
    let created = events.iter().find(|event| event["eventType"] == "runbook_created");
    let runbook = stored(&client, Kind::Runbook, "new").await;
    assert_eq!(created.unwrap()["resource"]["uid"], runbook["metadata"]["uid"]);
    let annotated = stored(&client, Kind::Issue, "unannotated").await;
    let resolved_by = opsdeck_resources::issue::annotation::RESOLVED_BY;
    assert_eq!(annotated["metadata"]["annotations"][resolved_by], MIRA);
    server.wait_until_ready().await;
    let shown = server.get("/api/v1/incidents/acknowledged");
    assert!(
        shown.status == 200 && !shown.text.contains("opsdeck.io/write"),
        "{shown:?}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits through an outage"]
async fn journal_resumes_when_its_secret_returns() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let kubeconfig = cluster.kubeconfig(&apply_rbac_with(&cluster, Permissions::default()).await);
    let client = cluster.client(ADMIN).await;
    create_objects(&client).await;
    let secrets = Api::<Secret>::namespaced(client.clone(), NAMESPACE);
    secrets.delete("opsdeck-audit", &DeleteParams::default()).await.unwrap();
    let server = TestServer::start_replica_with(&kubeconfig, "one", &["--controllers=none"]).await;
    server.wait_until_ready().await;
    let change_all = |action: &str| {
        let body = json!({"action": action, "filter": {"namespace": "shop"}});
        let response = server.post(MIRA, "/api/v1/incidents/bulk", &body.to_string());
        assert_eq!(response.body["metadata"]["succeeded"], 6, "{response:?}");
    };
    let is_marked = async || {
        let incident = stored(&client, Kind::Issue, "undone").await;
        incident["metadata"]["annotations"]["opsdeck.io/write"].is_string()
    };

    change_all("acknowledge");
    assert!(!is_marked().await);

    let empty = serde_json::from_value(json!({"metadata": {"name": "opsdeck-audit"}})).unwrap();
    secrets.create(&PostParams::default(), &empty).await.unwrap();
    let has_resumed = async || server.log().contains("the journal works again");
    wait_until("the server has found the Secret", has_resumed).await;
    change_all("unacknowledge");
    assert!(is_marked().await);
    let is_empty = async || secret(&client, "opsdeck-audit").await.is_empty();
    wait_until("the entries are removed", is_empty).await;
    assert_eq!(events(&client).await.len(), 12);
}
