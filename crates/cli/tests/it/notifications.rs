//! The controller `notifications` on the embedded store.

use crate::test_app::{ADMIN, TestApp, VIEWER};
use opsdeck_controllers::Name;
use opsdeck_resources::{API_VERSION, Address, Change, Kind, NotificationPolicy, Verb};
use opsdeck_testkit::{
    process::ServerProcess,
    receivers::{AlertState, Mode, Receiver, Vendor},
    wait::wait_until,
};
use serde_json::{Value, json};
use std::{collections::BTreeSet, fs, process::Command};
use tempfile::TempDir;

/// Starts a server with a policy that sends everything to each receiver.
async fn start(receivers: &[&Receiver]) -> TestApp {
    let names: Vec<_> = (0..receivers.len()).map(|number| format!("channel-{number}")).collect();
    let channel = |(name, receiver): (_, &&Receiver)| json!({"name": name, "type": receiver.kind(), "config": receiver.settings()});
    let channels: Vec<_> = names.iter().zip(receivers).map(channel).collect();
    let policy = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1",
        "kind": "NotificationPolicy",
        "metadata": {"name": "team", "namespace": "default"},
        "spec": {"enabled": true, "channels": channels, "rules": [{"name": "all", "channels": names}]},
    });
    let app = TestApp::with_notifications(vec![policy], None, &[Name::Notifications]).await;
    assert_eq!(
        app.post("/notifications/policies/team/enable", ADMIN, "").await.status,
        200
    );
    app
}

async fn write(app: &TestApp, name: &str, verb: Verb) {
    let address = Address {
        kind: Kind::Issue,
        namespace: "shop".into(),
        name: name.into(),
    };
    let change = Change {
        address,
        precondition: None,
        verb,
    };
    app.state.source.write(change).await.unwrap();
}

fn spec(name: &str) -> Value {
    let resource = json!({"kind": "Deployment", "name": name, "namespace": "shop"});
    json!({"severity": "critical", "source": "watcher", "resource": resource, "description": name})
}

/// Creates an incident without a status, as kubectl does.
async fn open(app: &TestApp, name: &str) {
    write(app, name, Verb::Create(json!({"metadata": {}, "spec": spec(name)}))).await;
}

async fn act(app: &TestApp, name: &str, action: &str) {
    assert_eq!(
        app.post(&format!("/incidents/{name}/{action}"), ADMIN, "{}")
            .await
            .status,
        200
    );
}

async fn get(app: &TestApp, name: &str, part: &str) -> Value {
    let target = format!("/api/v1/incidents/{name}/{part}");
    app.get(&target).key(VIEWER).expect_ok().await.json()
}

async fn deliveries(app: &TestApp, name: &str) -> Vec<Value> {
    let mut body = get(app, name, "notifications").await;
    serde_json::from_value(body["spec"]["deliveries"].take()).unwrap()
}

async fn wait_for_states(app: &TestApp, name: &str, states: &[&str]) {
    wait_until(&format!("the deliveries of {name} are {states:?}"), async || {
        let deliveries = deliveries(app, name).await;
        deliveries
            .iter()
            .map(|delivery| delivery["state"].as_str().unwrap())
            .eq(states.iter().copied())
    })
    .await;
}

fn events(receiver: &Receiver) -> Vec<Value> {
    let requests = receiver.accepted().into_iter();
    requests.map(|mut request| request.json["event"].take()).collect()
}

#[tokio::test]
async fn incident_reaches_every_kind_of_channel() {
    let [hook, pager, bot] = [Vendor::Webhook, Vendor::PagerDuty, Vendor::SlackApi].map(Receiver::start);
    let app = start(&[&hook, &pager, &bot]).await;
    open(&app, "web").await;
    wait_for_states(&app, "web", &["sent"; 3]).await;
    act(&app, "web", "acknowledge").await;
    wait_for_states(&app, "web", &["sent"; 6]).await;
    act(&app, "web", "resolve").await;
    wait_for_states(&app, "web", &["sent"; 9]).await;

    assert_eq!(events(&hook), ["opened", "acknowledged", "resolved"]);
    assert_eq!(
        hook.accepted()[0].json["url"],
        "https://ops.example.com/incidents/shop/web"
    );
    let alerts: Vec<_> = pager.alerts().iter().map(|alert| alert.state).collect();
    assert_eq!(alerts, [AlertState::Resolved]);
    let updates = bot
        .accepted()
        .into_iter()
        .filter(|request| request.path.ends_with("chat.update"));
    assert_eq!(updates.count(), 2);
    let timeline = get(&app, "web", "timeline").await;
    assert_eq!(timeline["items"].as_array().unwrap().len(), 9);
    assert_eq!(timeline["items"][0]["type"], "notification");
    wait_until("the policy has counted the messages", async || {
        let policy = app.object::<NotificationPolicy>("default", "team").unwrap();
        policy.status.as_ref().is_some_and(|status| status.total_sent == 9)
    })
    .await;
}

#[tokio::test]
async fn retry_keeps_id_and_order() {
    let hook = Receiver::start(Vendor::Webhook);
    hook.set_mode(Mode::Status(503));
    let app = start(&[&hook]).await;
    open(&app, "web").await;
    act(&app, "web", "resolve").await;
    let has_failed = async || {
        deliveries(&app, "web")
            .await
            .iter()
            .any(|delivery| delivery["attempts"] != 0)
    };
    wait_until("the failure is stored", has_failed).await;
    let failed = deliveries(&app, "web").await.remove(0);
    assert!(failed["message"].as_str().unwrap().contains("503") && failed["nextAttemptAt"].is_string());

    hook.set_mode(Mode::Normal);
    wait_for_states(&app, "web", &["sent"; 2]).await;
    assert_eq!(events(&hook), ["opened", "resolved"]);
    assert_eq!(hook.accepted()[0].json["state"], "Detected");
    let requests = hook.requests();
    let ids: BTreeSet<_> = requests.iter().map(|request| request.header("webhook-id")).collect();
    assert!(requests.len() > 2 && ids.len() == 2, "{ids:?}");
}

#[tokio::test]
async fn broken_receivers_delay_no_other() {
    let [silent, gone, good] = [Vendor::Webhook; 3].map(Receiver::start);
    silent.set_mode(Mode::Hang);
    gone.set_mode(Mode::Status(410));
    let app = start(&[&silent, &gone, &good]).await;
    for number in 0..20 {
        open(&app, &format!("web-{number}")).await;
    }
    wait_for_states(&app, "web-19", &["pending", "failed", "sent"]).await;
    good.wait_for(20).await;
    assert!(silent.requests().len() < 20);
}

#[tokio::test]
async fn deleted_incident_resolves_its_alert() {
    let pager = Receiver::start(Vendor::PagerDuty);
    let app = start(&[&pager]).await;
    open(&app, "web").await;
    pager.wait_for(1).await;
    write(&app, "web", Verb::Delete).await;
    pager.wait_for(2).await;
    assert_eq!(pager.alerts()[0].state, AlertState::Resolved);
}

#[tokio::test]
async fn alert_message_has_runbook_and_labels() {
    let chat = Receiver::start(Vendor::SlackWebhook);
    let app = TestApp::with_notifications(Vec::new(), Some(&chat.url()), &[Name::Notifications, Name::Alerts]).await;
    let alert = json!({
        "labels": {"alertname": "DiskFull", "severity": "critical", "instance": "db-7"},
        "annotations": {"runbook_url": "https://wiki.example.com/disk"},
    });
    let response = app
        .post("/alerts", ADMIN, &json!({"alerts": [alert]}).to_string())
        .await;
    assert!(response.status.is_success(), "{response:?}");
    let body = chat.wait_for(1).await.remove(0).body;
    assert!(
        body.contains("Runbook: https://wiki.example.com/disk") && body.contains("instance=db-7"),
        "{body}"
    );
}

#[tokio::test]
async fn incident_without_channel_says_why() {
    let app = TestApp::with_notifications(Vec::new(), None, &[Name::Notifications]).await;
    open(&app, "web").await;
    let notice = get(&app, "web", "notifications").await["spec"]["notice"].take();
    assert!(notice.as_str().unwrap().contains("no notification channel"), "{notice}");
    let timeline = app.get("/api/v1/incidents/web/timeline").key(VIEWER).send().await;
    assert_eq!(timeline.status, 404);
}

#[tokio::test]
async fn import_sends_only_new_incidents() {
    let (chat, directory) = (Receiver::start(Vendor::SlackWebhook), TempDir::new().unwrap());
    let opsdeck = |args: &[&str]| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
        command.args(args).current_dir(directory.path()).env_clear();
        command.env("OPSDECK_DATA_DIR", "data");
        command
    };
    let import = |metadata: Value| {
        let spec = spec(metadata["name"].as_str().unwrap());
        let issue = json!({"apiVersion": API_VERSION, "kind": "Issue", "metadata": metadata, "spec": spec});
        fs::write(directory.path().join("issue.json"), issue.to_string()).unwrap();
        let output = opsdeck(&["import", "--file", "issue.json"]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    };
    let mut serve = opsdeck(&["serve", "--source", "embedded", "--allowed-networks", "127.0.0.1/32"]);
    let _server = ServerProcess::start(serve.args(["--slack-webhook-url", &chat.url()])).await;
    import(json!({"name": "copy", "namespace": "shop", "uid": "from-production"}));
    import(json!({"name": "first", "namespace": "shop"}));
    chat.wait_for(1).await;
    import(json!({"name": "first", "namespace": "shop", "labels": {"imported": "again"}}));
    import(json!({"name": "second", "namespace": "shop"}));
    let messages = chat.wait_for(2).await;
    assert!(messages[0].body.contains("opened: first") && messages[1].body.contains("opened: second"));
    let export = opsdeck(&["export"]).output().unwrap().stdout;
    let export = String::from_utf8(export).unwrap();
    assert!(
        export.contains("from-production") && !export.contains("imported-at"),
        "{export}"
    );
}
