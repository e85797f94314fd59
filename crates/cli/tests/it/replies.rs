//! Acknowledgements from Slack and PagerDuty. The system tests cover the votes.

use crate::test_app::{ABOUT, ADMIN, KEYS, TestApp, access_control, directory};
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::Method;
use jiff::{SignedDuration, Timestamp};
use opsdeck_channels::SlackApp;
use opsdeck_controllers::{Name, notifications::Directory};
use opsdeck_domain::storage::stored::keys::IMPACT;
use opsdeck_resources::{API_VERSION, Change, Verb, manifest};
use opsdeck_server::{auth::slack_users::SlackUsers, http::rate_limits::RateLimits, replies, state::App};
use opsdeck_testkit::{
    receivers::{Mode, Receiver, Vendor},
    wait::wait_until,
};
use serde_json::{Value, json};
use sha2::Sha256;
use std::{fs, num::NonZeroU32};
use tempfile::TempDir;

const USERS: &str = "
- {id: UANA, workspace: T1, name: ana, role: viewer}
- {id: UANA, workspace: T1, name: ana, role: operator, namespaces: [shop]}
- {id: UBANK, workspace: T1, name: bo, role: admin, namespaces: [bank]}
- {id: UVIEW, workspace: T1, name: vi, role: commenter}
- {id: USAM, workspace: T1, name: sam, role: operator, namespaces: [shop]}
- {id: UCAL, workspace: T1, name: cal, role: operator, namespaces: [shop]}
- {id: UCAL, workspace: T1, name: cal, role: commenter}
- {id: UDEB, workspace: T1, name: deb, role: operator, namespaces: [bank]}
- {id: UDEB, workspace: T1, name: deb, role: commenter}
";
const PAGER: &str = "default/default/team";

fn object(kind: &str, namespace: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": API_VERSION, "kind": kind, "metadata": {"name": name, "namespace": namespace}, "spec": spec})
}

/// Returns a policy with the name of its namespace, and the channel `team`.
fn policy(namespace: &str, receiver: &Receiver, key: &str, value: &str) -> Value {
    let mut channel = json!({"name": "team", "type": receiver.kind(), "config": receiver.settings()});
    channel["config"][key] = json!(value);
    let spec = json!({"enabled": true, "channels": [channel], "rules": [{"name": "all", "channels": ["team"]}]});
    object("NotificationPolicy", namespace, namespace, spec)
}

/// Starts a server, and opens the incident `shop/web`.
async fn start(objects: Vec<Value>, slack: Option<&TempDir>) -> TestApp {
    let directory = Directory {
        slack_app: slack.map(|files| SlackApp::open(files.path().into()).unwrap()),
        ..directory(None)
    };
    let app = TestApp::with_directory(objects.clone(), directory, &[Name::Notifications, Name::Escalations]).await;
    tokio::spawn(replies::slack::run(app.state.clone()));
    for policy in objects.iter().filter(|object| object["kind"] == "NotificationPolicy") {
        let name = policy["metadata"]["name"].as_str().unwrap();
        post(&app, &format!("/notifications/policies/{name}/enable")).await;
    }
    open(&app, "shop", "web").await;
    app
}

async fn open(app: &TestApp, namespace: &str, name: &str) {
    let resource = json!({"kind": "Deployment", "name": name, "namespace": namespace});
    let spec = json!({"severity": "critical", "source": "watcher", "resource": resource, "description": "down"});
    let issue = object("Issue", namespace, name, spec);
    let change = Change::unconditional(manifest::address(&issue).unwrap(), Verb::Create(issue));
    app.state.source.write(change).await.unwrap();
}

fn slack() -> (Receiver, TempDir) {
    let (slack, files) = (
        Receiver::start(Vendor::SlackApi).without_rate_limit(),
        TempDir::new().unwrap(),
    );
    slack.install_app(files.path(), "xapp-first", USERS);
    (slack, files)
}

async fn post(app: &TestApp, target: &str) {
    assert_eq!(app.post(target, ADMIN, "").await.status, 200);
}

async fn get(app: &TestApp, target: &str) -> Value {
    app.get(&format!("/api/v1{target}")).key(ADMIN).expect_ok().await.json()
}

/// Returns the author and the origin of each acknowledgement in the audit log.
fn acknowledgements(app: &TestApp) -> Vec<String> {
    let events = app.map_audit_events(|event| {
        (event.event_type == "issue_acknowledged").then(|| format!("{}: {}", event.actor.name, event.details["via"]))
    });
    events.into_iter().flatten().collect()
}

/// Sends a webhook with one signature for each secret, and returns the status.
async fn webhook(app: &TestApp, channel: &str, secrets: &[&str], event: &Value) -> u16 {
    let body = json!({"event": event}).to_string();
    let sign = |secret: &&str| {
        let mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).unwrap();
        format!("v1={}", hex::encode(mac.chain_update(&body).finalize().into_bytes()))
    };
    let signatures = Vec::from_iter(secrets.iter().map(sign)).join(",");
    let request = app.request(Method::POST, &format!("/hooks/pagerduty/{channel}"));
    let request = request.header("x-pagerduty-signature", &signatures).body(body);
    request.send_streaming().await.status().as_u16()
}

#[tokio::test]
async fn only_mapped_operator_acknowledges_once() {
    let (slack, files) = slack();
    let app = start(Vec::new(), Some(&files)).await;
    let message = slack.message_with(&["Incident opened"]).await;
    for (user, workspace, reason) in [
        ("UNEW", json!("T1"), "add id UNEW and workspace T1"),
        ("UANA", json!("T2"), "does not know you"),
        ("UANA", Value::Null, "does not know you"),
        ("UVIEW", json!("T1"), "operator role in the namespace shop"),
        ("UBANK", json!("T1"), "operator role in the namespace shop"),
    ] {
        let mut click = message.click(user, "Acknowledge");
        click["user"]["team_id"] = workspace;
        let answer = slack.deliver(&click).await;
        assert!(answer.contains(reason), "{user}: {answer}");
    }
    let click = message.click("UANA", "Acknowledge");
    assert!(slack.deliver(&click).await.starts_with("Acknowledged."));
    assert!(slack.deliver(&click).await.contains("acknowledged already"));
    assert!(slack.message_with(&["Acknowledged by: ana"]).await.labels().is_empty());
    post(&app, "/incidents/web/unacknowledge").await;
    assert!(slack.deliver(&click).await.contains("outdated"));
    assert_eq!(acknowledgements(&app), ["ana: Slack, user UANA, workspace T1"]);
    assert_eq!(slack.messages().len(), 1);
}

#[tokio::test]
async fn answer_names_alerts_that_keep_ringing() {
    let (slack, files) = slack();
    let [shared, bank] = [(); 2].map(|()| Receiver::start(Vendor::PagerDuty));
    let policies = vec![
        policy("default", &shared, "webhook_secret", "secret-of-all"),
        policy("bank", &bank, "webhook_secret", "secret-of-bank"),
    ];
    let app = start(policies, Some(&files)).await;
    let message = slack.message_with(&["Incident opened"]).await;
    let namespaces = json!({"bank": [["Deployment", "ledger"]]});
    let spread = json!({"severity": "critical", "isOfTenant": true, "checksRights": true, "namespaces": namespaces});
    let patch = json!({"metadata": {"annotations": {IMPACT: json!({"spread": spread}).to_string()}}});
    let address = manifest::address(&object("Issue", "shop", "web", json!({}))).unwrap();
    let change = Change::unconditional(address, Verb::Patch(patch));
    app.state.source.write(change).await.unwrap();
    shared.wait_for(1).await;
    bank.wait_for(1).await;
    let click = async |user| slack.deliver(&message.click(user, "Acknowledge")).await;
    let ringing = async || {
        let why = get(&app, "/incidents/web/why").await;
        let answers = why["spec"]["answers"].as_array().unwrap().iter();
        Vec::from_iter(
            answers
                .filter(|it| it["question"] == "ringing")
                .map(|it| it["subjects"][0].clone()),
        )
    };
    assert!(ringing().await.is_empty());

    assert_eq!(
        click("USAM").await,
        "Acknowledged. The alert in another team's pager keeps ringing. An operator of the affected team can stop \
         it. The alert in the shared pager keeps ringing. An operator of shop can stop it if they may also comment \
         in each affected namespace."
    );
    assert_eq!(ringing().await.len(), 2);
    assert_eq!(
        click("UDEB").await.split(" keeps").next().unwrap(),
        "Acknowledged. This counts only for bank. The alert in bank/bank/team stops. The alert in default/default/team"
    );
    assert_eq!(ringing().await, [PAGER]);
    assert!(click("UDEB").await.contains("acknowledged already"));
    bank.wait_for(2).await;
    assert_eq!(shared.requests().len(), 1);

    assert!(!click("UCAL").await.contains("ringing"));
    assert!(ringing().await.is_empty());
    shared.wait_for(2).await;
}

#[tokio::test]
async fn app_follows_disconnects_and_changed_files() {
    let (slack, files) = slack();
    let app = start(Vec::new(), Some(&files)).await;
    let click = slack.message_with(&[]).await.click("UANA", "Acknowledge");
    for (users, reason) in [("[]", "does not know you"), ("- broken", "is invalid")] {
        fs::write(files.path().join("users.yaml"), users).unwrap();
        assert!(slack.deliver(&click).await.contains(reason));
        slack.disconnect(Some("refresh_requested"));
    }
    slack.install_app(TempDir::new().unwrap().path(), "xapp-second", USERS);
    slack.disconnect(None);
    let warnings = async || get(&app, "/notifications/channels").await["spec"]["warnings"].to_string();
    wait_until("the token is refused", async || {
        warnings().await.contains("invalid_auth. Check app_token")
    })
    .await;
    slack.install_app(files.path(), "xapp-second", USERS);
    assert!(slack.deliver(&click).await.starts_with("Acknowledged."));
    assert!(!warnings().await.contains("Slack"));
}

#[tokio::test]
async fn tenants_and_other_bots_get_no_buttons() {
    let ((slack, files), other) = (slack(), Receiver::start(Vendor::SlackApi));
    let policies = vec![
        policy("default", &slack, "username", "of-admin"),
        policy("shop", &slack, "username", "of-tenant"),
        policy("chatcli-system", &other, "username", "other"),
    ];
    let _app = start(policies, Some(&files)).await;
    assert_eq!(slack.message_with(&["of-admin"]).await.labels(), ["Acknowledge"]);
    assert!(slack.message_with(&["of-tenant"]).await.labels().is_empty());
    assert!(other.message_with(&[]).await.labels().is_empty());
}

#[test]
fn mistakes_in_slack_users_are_named() {
    let files = TempDir::new().unwrap();
    for (right, wrong, reason) in [
        ("namespaces: [bank]", "namespace: [bank]", "unknown field"),
        ("[bank]", "[]", "entry 3: namespaces is empty"),
        ("UVIEW", "vi", "entry 4: invalid id"),
        ("UVIEW", "UANA", "another name"),
        ("admin", "agent", "entry 3: the role"),
    ] {
        fs::write(files.path().join("users.yaml"), USERS.replace(right, wrong)).unwrap();
        let error = SlackUsers::read(files.path(), None).unwrap_err();
        assert!(error.contains(reason), "{error}");
    }
}

#[tokio::test]
async fn escalation_passes_rate_limited_pager() {
    let (pager, lead) = (Receiver::start(Vendor::PagerDuty), Receiver::start(Vendor::PagerDuty));
    pager.set_mode(Mode::Respond {
        status: 429,
        headers: vec![("retry-after", "600".into())],
        body: String::new(),
    });
    let mut channels = policy("default", &pager, "webhook_secret", "old-secret");
    let second = json!({"name": "lead", "type": lead.kind(), "config": lead.settings()});
    channels["spec"]["channels"].as_array_mut().unwrap().push(second);
    let level = |name: &str| json!({"name": name, "timeoutMinutes": 0, "targets": [], "notifyChannels": [name]});
    let levels = json!({"enabled": true, "levels": [level("team"), level("lead")]});
    let escalation = object("EscalationPolicy", "default", "night", levels);
    let _app = start(vec![channels, escalation], None).await;
    wait_until("the pager has asked for a pause", async || !pager.requests().is_empty()).await;
    lead.wait_for(1).await;
    assert!(pager.accepted().is_empty());
}

#[tokio::test]
async fn pagerduty_acknowledgement_stops_escalation_once() {
    let pager = Receiver::start(Vendor::PagerDuty);
    let mut channels = policy("default", &pager, "webhook_secret", "old-secret\nnew-secret\n");
    channels["spec"]["rules"] = json!([]);
    let level = |name| json!({"name": name, "timeoutMinutes": 10, "targets": [], "notifyChannels": ["team"]});
    let levels = json!({"enabled": true, "levels": [level("on-call"), level("lead")]});
    let app = start(
        vec![channels, object("EscalationPolicy", "default", "night", levels)],
        None,
    )
    .await;
    let event = pager.acknowledged_event().await;
    assert_eq!(webhook(&app, PAGER, &["unknown", "new-secret"], &event).await, 202);
    wait_until("the escalation has stopped", async || {
        get(&app, "/incidents/web/notifications").await["spec"]["escalation"]["stopped"] == true
    })
    .await;
    assert_eq!(webhook(&app, PAGER, &["old-secret"], &event).await, 202);
    post(&app, "/incidents/web/unacknowledge").await;
    assert_eq!(webhook(&app, PAGER, &["new-secret"], &event).await, 202);
    let expected = format!("Ana Lima (PagerDuty): PagerDuty, user PANA, channel {PAGER}");
    assert_eq!(acknowledgements(&app), [expected]);
    assert!(
        !get(&app, "/policies/notification/default")
            .await
            .to_string()
            .contains("new-secret")
    );
}

#[tokio::test]
async fn other_webhooks_acknowledge_nothing() {
    let pager = Receiver::start(Vendor::PagerDuty);
    let secrets = [("default", "of-admin"), ("bank", "of-bank"), ("shop", "")];
    let mut policies = secrets.map(|(namespace, secret)| policy(namespace, &pager, "webhook_secret", secret));
    policies[2]["spec"]["rules"] = json!([]);
    let app = start(policies.into(), None).await;
    let event = pager.acknowledged_event().await;
    for (channel, secrets, status) in [
        (PAGER, &[][..], 401),
        (PAGER, &["of-bank"], 401),
        ("shop/shop/team", &[""], 401),
        ("no/such/channel", &["of-admin"], 401),
        ("bank/bank/team", &["of-bank"], 202),
    ] {
        assert_eq!(webhook(&app, channel, secrets, &event).await, status, "{channel}");
    }
    let in_minutes = |minutes| json!(Timestamp::now() + SignedDuration::from_mins(minutes));
    for (pointer, value) in [
        ("/event_type", json!("pagey.ping")),
        ("/agent/type", json!("inbound_integration_reference")),
        ("/data/title", json!("Incident opened: down")),
        (
            "/data/title",
            json!(format!("{} [0123456789ab]", event["data"]["title"].as_str().unwrap())),
        ),
        ("/data", json!({"incident_key": "staging-shop-web"})),
        ("/occurred_at", in_minutes(-30)),
        ("/occurred_at", in_minutes(120)),
    ] {
        let mut event = event.clone();
        *event.pointer_mut(pointer).unwrap() = value;
        assert_eq!(webhook(&app, PAGER, &["of-admin"], &event).await, 202, "{pointer}");
    }
    assert!(acknowledgements(&app).is_empty());
    let mut renamed = event;
    renamed["data"] = json!({"incident_key": pager.alerts()[0].key, "title": "Renamed"});
    webhook(&app, PAGER, &["of-admin"], &renamed).await;
    assert_eq!(acknowledgements(&app).len(), 1);
}

#[tokio::test]
async fn only_unsigned_webhooks_count_as_anonymous() {
    let pager = Receiver::start(Vendor::PagerDuty);
    let mut broken = policy("bank", &pager, "webhook_url", "");
    broken["spec"]["channels"][0]["type"] = json!("slack");
    let first = start(vec![policy("default", &pager, "webhook_secret", "right"), broken], None).await;
    let (state, mut access) = (&first.state, access_control(KEYS, ""));
    access.limits = RateLimits::new(NonZeroU32::MIN, NonZeroU32::MAX);
    let limited = App::new(
        state.catalog.clone(),
        state.source.clone(),
        access,
        Default::default(),
        ABOUT,
    );
    let notifications = state.notifications.clone();
    let app = TestApp::from_app(
        App {
            notifications,
            ..limited
        },
        None,
    );
    for (channel, secret, status) in [
        (PAGER, "right", 202),
        ("bank/bank/team", "wrong", 401),
        (PAGER, "wrong", 429),
        (PAGER, "right", 202),
    ] {
        assert_eq!(webhook(&app, channel, &[secret], &json!({})).await, status);
    }
}

#[tokio::test]
async fn hanging_answers_delay_no_click() {
    let (slack, files) = slack();
    let app = start(Vec::new(), Some(&files)).await;
    let message = slack.message_with(&[]).await;
    let unknown = message.click("UNEW", "Acknowledge");
    slack.deliver(&unknown).await;
    slack.set_mode(Mode::Hang);
    for _ in 0..20 {
        slack.send_click(&unknown).await;
    }
    slack.send_click(&message.click("UANA", "Acknowledge")).await;
    wait_until("the click counts", async || acknowledgements(&app).len() == 1).await;
}

#[tokio::test]
async fn acknowledged_summary_acknowledges_its_incidents() {
    let pager = Receiver::start(Vendor::PagerDuty);
    let mut policy = policy("default", &pager, "webhook_secret", "secret");
    policy["spec"]["channels"][0]["config"]["group_pages"] = json!("false");
    let app = start(vec![policy], None).await;
    let mut event = pager.acknowledged_event().await;
    for name in ["a", "b", "c", "d"] {
        open(&app, "shop", name).await;
    }
    wait_until("the summary is sent", async || pager.alerts().len() == 4).await;
    event["data"] = json!({"incident_key": pager.alerts()[3].key, "title": ""});
    event["occurred_at"] = json!(Timestamp::now());
    assert_eq!(webhook(&app, PAGER, &["secret"], &event).await, 202);
    assert_eq!(acknowledgements(&app).len(), 2);
}
