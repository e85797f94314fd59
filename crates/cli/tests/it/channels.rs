//! Turning notifications on: the flags, imported policies, and test messages.

use crate::{
    preview::preview,
    test_app::{ADMIN, KEYS, TestApp, TestResponse, VIEWER},
};
use jiff::Timestamp;
use opsdeck_controllers::notifications::Directory;
use opsdeck_store::notifications::SecretCache;
use opsdeck_testkit::{
    client,
    process::ServerProcess,
    receivers::{Mode, Receiver, Vendor},
    wait::wait_until,
};
use serde_json::{Value, json};
use std::{fs, future::pending, io, process::Command, time::Duration};
use tempfile::TempDir;
use tokio::time::{self, timeout};

const CHANNELS: &str = "/api/v1/notifications/channels";
const ENABLE: &str = "/notifications/policies/team/enable";

/// A data directory with API keys.
struct Installation(TempDir);

impl Installation {
    fn new() -> Self {
        let directory = TempDir::new().unwrap();
        fs::write(directory.path().join("keys.yaml"), KEYS).unwrap();
        Self(directory)
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
        command.args(args).current_dir(self.0.path()).env_clear();
        command.envs([("OPSDECK_DATA_DIR", "data"), ("OPSDECK_API_KEYS_FILE", "keys.yaml")]);
        command
    }

    /// Returns the standard error of the import.
    fn import(&self, object: &Value) -> String {
        fs::write(self.0.path().join("object.json"), object.to_string()).unwrap();
        let output = self.command(&["import", "--file", "object.json"]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    }

    async fn serve(&self, args: &[&str]) -> ServerProcess {
        ServerProcess::start(self.command(&["serve"]).args(args)).await
    }
}

fn policy(channels: Value) -> Value {
    json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "NotificationPolicy",
        "metadata": {"name": "team", "namespace": "default"},
        "spec": {"enabled": true, "channels": channels, "rules": [{"name": "all", "channels": ["hook"]}]},
    })
}

fn policy_for(receiver: &Receiver) -> Value {
    policy(json!([{"name": "hook", "type": receiver.kind(), "config": receiver.settings()}]))
}

fn send(server: &ServerProcess, key: &str, method: &str, path: &str, body: &str) -> client::TestResponse {
    client::send(server.address, method, path, &[("x-api-key", key)], body).unwrap()
}

fn send_test(server: &ServerProcess, key: &str, channel: &str) -> client::TestResponse {
    let body = json!({"channel": channel}).to_string();
    send(server, key, "POST", "/api/v1/notifications/test", &body)
}

async fn settings(app: &TestApp) -> Value {
    app.get(CHANNELS).key(VIEWER).expect_ok().await.json()["spec"].take()
}

async fn test(app: &TestApp, channel: &str) -> TestResponse {
    let body = json!({"channel": channel}).to_string();
    app.post("/notifications/test", ADMIN, &body).await
}

#[tokio::test]
async fn test_message_becomes_the_last_delivery() {
    let slack = Receiver::start(Vendor::SlackWebhook).without_rate_limit();
    let app = TestApp::with_notifications(Vec::new(), Some(&slack.url()), &[]).await;
    for (mode, answer, state) in [(Mode::Status(503), "503", "failing"), (Mode::Normal, "200", "ready")] {
        slack.set_mode(mode);
        let attempt = test(&app, "slack").await.json()["spec"].take();
        assert!(attempt["answer"].as_str().unwrap().contains(answer), "{attempt}");
        let channel = settings(&app).await["channels"][0].take();
        assert_eq!((&channel["state"], &channel["lastDelivery"]), (&json!(state), &attempt));
        assert!(!channel.to_string().contains(slack.secret()), "{channel}");
    }
    assert!(slack.accepted()[0].body.contains("sre-tomasz"));
    test(&app, "other").await.assert_error(404, "not_found");
}

#[tokio::test]
async fn imported_policy_sends_only_while_enabled() {
    let receiver = Receiver::start(Vendor::Webhook);
    let app = TestApp::with_notifications(vec![policy_for(&receiver)], None, &[]).await;
    let disable = ENABLE.replace("enable", "disable");
    for (path, state, status) in [
        (&*disable, "imported", 409),
        (ENABLE, "ready", 200),
        (ENABLE, "ready", 200),
        (&disable, "imported", 409),
    ] {
        let response = app.post(path, ADMIN, "").await.json();
        assert_eq!(response["spec"]["channels"][0]["state"], state, "{response}");
        assert_eq!(test(&app, "default/team/hook").await.status, status);
    }
    assert_eq!(receiver.requests().len(), 2);
    let events = app.map_audit_events(|event| format!("{} by {}", event.event_type, event.actor.name));
    let expected = [
        "notification_policy_enabled",
        "channel_tested",
        "channel_tested",
        "notification_policy_disabled",
    ];
    assert_eq!(events, expected.map(|kind| format!("{kind} by sre-tomasz")));
}

#[tokio::test]
async fn mistakes_in_a_policy_are_explained() {
    let url = json!({"url": "https://receiver.example"});
    let channels = json!([
        {"name": "empty", "type": "slack", "config": {}},
        {"name": "secret", "type": "webhook", "config": {}, "secretRef": {"name": "hook"}},
        {"name": "spare", "type": "webhook", "config": url},
        {"name": "spare", "type": "webhook", "config": url},
    ]);
    let app = TestApp::with_notifications(vec![policy(channels)], None, &[]).await;
    app.post(ENABLE, ADMIN, "").await;
    let settings = settings(&app).await;
    let expected = [
        ("invalid", "webhook_url"),
        ("invalid", "Remove secretRef"),
        ("ready", "No rule names"),
    ];
    assert_eq!(settings["channels"].as_array().unwrap().len(), expected.len());
    for (index, (state, hint)) in expected.into_iter().enumerate() {
        let channel = &settings["channels"][index];
        assert_eq!(channel["state"], state);
        assert!(channel["message"].as_str().unwrap().contains(hint), "{channel}");
    }
    assert_eq!(settings["warnings"].as_array().unwrap().len(), 2, "{settings}");
    let message = test(&app, "default/team/empty").await.assert_error(409, "conflict");
    assert!(message.contains("webhook_url"), "{message}");
}

#[tokio::test]
async fn hanging_secret_holds_back_no_other_channel() {
    let channels = json!([
        {"name": "slow", "type": "webhook", "config": {}, "secretRef": {"name": "hook"}},
        {"name": "hook", "type": "webhook", "config": {"url": "https://receiver.example"}},
    ]);
    let snapshot = TestApp::with_objects(vec![policy(channels)]).await.catalog().snapshot();
    let silent = tower::service_fn(|_| pending::<io::Result<http::Response<kube::client::Body>>>());
    let directory = Directory {
        secrets: SecretCache::new(
            kube::Client::new(silent, "default"),
            "ops",
            &["default/hook".into()],
            &[],
        ),
        ..Directory::default()
    };
    time::pause();
    let round = timeout(
        Duration::from_secs(1),
        directory.destinations(&snapshot, Timestamp::now()),
    );
    let [slow, other] = round.await.unwrap().try_into().unwrap();
    assert!(slow.channel.unwrap_err().0.contains("keeps trying"));
    assert_eq!(other.channel.unwrap().destination(), "receiver.example");
}

#[tokio::test]
async fn no_response_shows_channel_settings() {
    let channels = json!([
        {"name": "bot", "type": "slack", "config": {"bot_token": "planted-1", "channel": "#ops"}},
        {"name": "hook", "type": "webhook", "config": {"url": "https://a.example/planted-2", "headers": "{\"X-Own\":\"planted-3\"}"}},
        {"name": "broken", "type": "webhook", "config": {"url": "planted-4", "headers": "{planted-5"}},
    ]);
    let app = TestApp::with_notifications(vec![policy(channels)], None, &[]).await;
    app.post(ENABLE, ADMIN, "").await;
    for path in [
        "/api/v1/policies/notification",
        "/api/v1/policies/notification?format=csv",
        "/api/v1/policies/notification/team",
        "/api/v1/search?q=team",
        "/api/v1/audit",
        CHANNELS,
    ] {
        let text = app.get(path).key(ADMIN).expect_ok().await.text;
        assert!(text.contains("team") && !text.contains("planted"), "{path}: {text}");
    }
    assert_eq!(app.total("/api/v1/policies/notification?q=planted").await, 0);
}

#[tokio::test]
async fn enabling_survives_restart_but_no_new_url() {
    let (installation, receiver) = (Installation::new(), Receiver::start(Vendor::Webhook));
    let hint = installation.import(&policy_for(&receiver));
    assert!(hint.contains("until an admin enables it"), "{hint}");
    let server = installation.serve(&[]).await;
    assert_eq!(
        send(&server, ADMIN, "POST", &format!("/api/v1{ENABLE}"), "").status,
        200
    );
    drop(server);

    let flags = [
        "--allowed-networks=127.0.0.1",
        "--public-url=https://ops.example.com:8443",
    ];
    let server = installation.serve(&flags).await;
    assert_eq!(
        send_test(&server, ADMIN, "default/team/hook").body["spec"]["accepted"],
        true
    );
    let message = &receiver.accepted()[0].json;
    assert_eq!(message["cluster"], "ops.example.com");
    assert_eq!(message["url"], "https://ops.example.com:8443/");
    let channel = send(&server, ADMIN, "GET", CHANNELS, "").body["spec"]["channels"][0].take();
    assert_eq!(channel.get("namespace"), Some(&Value::Null));
    drop(server);

    installation.import(&policy_for(&Receiver::start(Vendor::Webhook)));
    let server = installation.serve(&flags).await;
    assert_eq!(send_test(&server, ADMIN, "default/team/hook").status, 409);
}

#[tokio::test]
async fn private_slack_address_names_the_flag() {
    let (installation, slack) = (Installation::new(), Receiver::start(Vendor::SlackWebhook));
    let server = installation.serve(&["--slack-webhook-url", &slack.url()]).await;
    let response = send_test(&server, ADMIN, "slack");
    assert!(response.text.contains("--allowed-networks"), "{response:?}");
    assert!(slack.requests().is_empty());
    assert!(!(response.text + &server.log() + &server.metrics()).contains(slack.secret()));
}

#[tokio::test]
async fn preview_and_stopped_controller_send_nothing() {
    let (installation, slack) = (Installation::new(), Receiver::start(Vendor::SlackWebhook));
    let variables = [
        ("OPSDECK_SLACK_WEBHOOK_URL", slack.url()),
        ("OPSDECK_ALLOWED_NETWORKS", "127.0.0.1".into()),
    ];
    let without_controller = installation.command(&["serve", "--controllers", "approvals"]);
    for (mut command, key, hint) in [
        (preview(), "preview", "preview"),
        (without_controller, ADMIN, "--controllers"),
    ] {
        let server = ServerProcess::start(command.envs(variables.clone())).await;
        let notice = send(&server, key, "GET", CHANNELS, "").body["spec"]["notice"].take();
        assert!(notice.as_str().unwrap().contains(hint), "{notice}");
        let response = send_test(&server, key, "slack");
        assert_eq!((response.status, &response.body["message"]), (409, &notice));
    }
    assert!(slack.requests().is_empty());
}

#[test]
fn command_line_never_prints_slack_url() {
    let installation = Installation::new();
    for (args, url, expected) in [
        (
            ["serve", "--help"],
            "https://a.example/planted",
            "OPSDECK_SLACK_WEBHOOK_URL",
        ),
        (["config", "check"], "https://a.example/planted\n", "is valid"),
        (
            ["config", "check"],
            "a.example/planted",
            "--slack-webhook-url: expected",
        ),
    ] {
        let mut command = installation.command(&args);
        let output = command.env("OPSDECK_SLACK_WEBHOOK_URL", url).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(text.contains(expected) && !text.contains("planted"), "{text}");
    }
}

#[tokio::test]
async fn second_slack_channel_gets_its_namespaces() {
    let (installation, [all, shop]) = (Installation::new(), [Vendor::SlackWebhook; 2].map(Receiver::start));
    fs::write(
        installation.0.path().join("channels.yaml"),
        "shop: {namespaces: [shop]}",
    )
    .unwrap();
    fs::write(installation.0.path().join("shop.url"), shop.url() + "\n").unwrap();
    let flags = [
        "--slack-webhook-url",
        &all.url(),
        "--slack-channels-dir=.",
        "--allowed-networks=127.0.0.1",
    ];
    let server = installation.serve(&flags).await;
    let has = |receiver: &Receiver, text: &str| receiver.accepted().iter().any(|it| it.json.to_string().contains(text));
    for (namespace, receiver) in [("bank", &all), ("shop", &shop)] {
        let alert = json!({"alerts": [{"labels": {"alertname": "Slow", "namespace": namespace}}]});
        assert_eq!(
            send(&server, ADMIN, "POST", "/api/v1/alerts", &alert.to_string()).status,
            200
        );
        wait_until("the message arrives", async || has(receiver, namespace)).await;
    }
    assert!(!has(&shop, "bank"));
}

/// `make cluster` and some tests give the samples to a server that sends.
#[tokio::test]
async fn sample_channels_name_no_real_host() {
    let samples = opsdeck_store::source::sample::objects(Timestamp::now());
    let settings = settings(&TestApp::with_objects(samples).await).await;
    let channels = settings["channels"].as_array().unwrap().iter();
    let hosts = Vec::from_iter(channels.map(|it| it["destination"].as_str().unwrap_or_default()));
    assert!(hosts.contains(&"events.pagerduty.example"), "{settings}");
    assert!(
        hosts.iter().all(|it| it.is_empty() || it.ends_with(".example")),
        "{hosts:?}"
    );
}
