//! `POST /alerts`: who may send, what is stored, and what the sender is told.

use crate::{
    fault_injection::{Fault, FaultySource, WriteKind},
    openapi_validation::operations,
    test_app::{ADMIN, KEYS, OPERATOR, TestApp, TestRequest, VIEWER, access_control},
};
use hmac::{Hmac, KeyInit as _, Mac as _};
use http::Method;
use jiff::Timestamp;
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_controllers::Name;
use opsdeck_resources::Kind;
use opsdeck_server::{auth::keys::KeySet, http::rate_limits::RateLimits};
use opsdeck_testkit::{client, process::Process, wait::wait_until};
use serde_json::{Value, json};
use sha2::Sha256;
use std::{fs, num::NonZeroU32, process::Command};
use tempfile::TempDir;

const SENDER: &str = "key-of-alertmanager";
pub(crate) const SIGNATURE: &str = "x-grafana-alerting-signature";

fn keys() -> String {
    format!("{KEYS}- {{key: {SENDER}, role: alerts, name: alertmanager}}")
}

fn webhook(status: &str, deployments: &[&str]) -> String {
    let alerts = deployments.iter().map(|deployment| {
        json!({
            "status": status, "startsAt": "2026-09-23T11:58:00.123456789Z", "endsAt": "0001-01-01T00:00:00Z",
            "labels": {"alertname": "HighLatency", "namespace": "shop", "deployment": deployment, "severity": "critical"},
            "annotations": {"summary": "p99 is 4 s"}, "generatorURL": "http://prometheus:9090/graph",
        })
    });
    json!({"version": "4", "status": status, "alerts": alerts.collect::<Vec<_>>()}).to_string()
}

fn post<'a>(app: &'a TestApp, body: &str) -> TestRequest<'a> {
    app.request(Method::POST, "/api/v1/alerts").body(body.to_owned())
}

async fn send(app: &TestApp, status: &str, deployments: &[&str]) -> Value {
    let request = post(app, &webhook(status, deployments)).key(OPERATOR);
    request.expect_ok().await.json()["spec"].take()
}

pub(crate) fn sign(secret: &str, text: &str) -> String {
    let mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes()).unwrap();
    hex::encode(mac.chain_update(text).finalize().into_bytes())
}

#[tokio::test]
async fn alert_opens_and_resolves_incident() {
    let app = TestApp::with_notifications(Vec::new(), None, &[Name::Alerts]).await;
    let receipt = send(&app, "firing", &["checkout"]).await;
    assert_eq!((&receipt["opened"], &receipt["warnings"]), (&json!(1), &json!([])));
    let path = format!(
        "/api/v1/incidents/{}",
        receipt["incidents"][0]["name"].as_str().unwrap()
    );
    let get = async |path: &str| app.get(path).key(VIEWER).expect_ok().await.json()["spec"].take();
    wait_until("the incident is detected", async || {
        get(&path).await["state"] == "Detected"
    })
    .await;
    let incident = get(&path).await;
    assert_eq!(incident["description"], "checkout: HighLatency");
    wait_until("the opening is audited", async || {
        app.total("/api/v1/audit?type=issue_created&issue=checkout&match=shown")
            .await
            == 1
    })
    .await;
    assert_eq!(incident["severity"], "critical");
    assert!(incident["labels"][NUMBER_LABEL].as_str().unwrap().ends_with("-001"));
    let diagnosis = get(&format!("{path}/diagnosis")).await;
    assert_eq!(diagnosis["alerts"][0]["summary"], "p99 is 4 s");
    assert_eq!(diagnosis["alertCount"], 1);

    let revision = app.catalog().snapshot().revision_of(Kind::Issue);
    assert_eq!(send(&app, "firing", &["checkout"]).await["repeated"], 1);
    assert_eq!(app.catalog().snapshot().revision_of(Kind::Issue), revision);

    assert_eq!(send(&app, "resolved", &["checkout"]).await["resolved"], 1);
    wait_until("the incident is resolved", async || {
        get(&path).await["state"] == "Resolved"
    })
    .await;
    let events = app.map_audit_events(|event| format!("{} {}", event.actor.name, event.event_type));
    assert_eq!(
        events,
        ["alerts-controller issue_created", "alerts-controller issue_resolved"]
    );
    assert_eq!(send(&app, "firing", &["checkout"]).await["ignored"], 1);
}

#[tokio::test]
async fn receipt_warns_if_controller_is_off() {
    let app = TestApp::with_notifications(Vec::new(), None, &[]).await;
    let receipt = send(&app, "firing", &["checkout"]).await;
    assert!(receipt["warnings"][0].as_str().unwrap().contains("--controllers"));
}

#[tokio::test]
async fn concurrent_senders_open_one_incident() {
    let app = TestApp::with_objects(Vec::new()).await;
    let receipts = futures_util::future::join_all((0..12).map(|_| send(&app, "firing", &["a", "b"]))).await;
    let opened = receipts.iter().map(|receipt| receipt["opened"].as_u64().unwrap());
    assert_eq!((opened.sum::<u64>(), app.total("/api/v1/incidents").await), (2, 2));
}

#[tokio::test]
async fn store_failures_return_503() {
    let faults = vec![
        (WriteKind::Create, Fault::Unavailable),
        (WriteKind::Create, Fault::LostResponse),
    ];
    let app = TestApp::with_source(Vec::new(), FaultySource::with_faults(faults)).await;
    for _ in 0..2 {
        let response = post(&app, &webhook("firing", &["checkout"])).key(ADMIN).send().await;
        response.assert_error(503, "unavailable");
        assert!(response.header("retry-after").is_some());
    }
    assert_eq!(send(&app, "firing", &["checkout"]).await["repeated"], 1);
}

#[tokio::test]
async fn bad_bodies_name_the_cause() {
    let app = TestApp::with_objects(Vec::new()).await;
    let response = post(&app, r#"{"alerts": [{}]}"#).key(ADMIN).send().await;
    assert!(
        response
            .assert_error(400, "invalid")
            .contains("alerts[0] needs at least one label")
    );
    let response = post(&app, &" ".repeat((32 << 20) + 1)).key(ADMIN).send().await;
    response.assert_error(413, "too_large");
}

#[tokio::test]
async fn rate_limits_spare_valid_senders() {
    let mut access = access_control(&keys(), "");
    access.limits = RateLimits::new(NonZeroU32::MIN, NonZeroU32::MIN);
    let app = TestApp::with_access(access).await;
    let body = webhook("firing", &["checkout"]);
    let signed = |secret| {
        post(&app, &body)
            .header(SIGNATURE, &sign(secret, &body))
            .peer("192.0.2.1:1")
    };
    signed("wrong").send().await.assert_error(401, "unauthorized");
    signed("wrong").send().await.assert_error(429, "rate_limited");
    for _ in 0..3 {
        let bearer = format!("Bearer {SENDER}");
        post(&app, &body).header("authorization", &bearer).expect_ok().await;
        signed(SENDER).expect_ok().await;
    }
}

#[tokio::test]
async fn signature_covers_body_and_timestamp() {
    let app = TestApp::with_keys(Vec::new(), &keys()).await;
    let (body, now) = (webhook("firing", &["checkout"]), Timestamp::now().as_second());
    for (secret, signed_at, sent_at, signed_body, status) in [
        (SENDER, now, now, &*body, 200),
        (SENDER, now - 900, now - 900, &body, 401),
        (SENDER, now - 900, now, &body, 401),
        (SENDER, now, now, "{}", 401),
        (ADMIN, now, now, &body, 401),
    ] {
        let request = post(&app, &body).header(SIGNATURE, &sign(secret, &format!("{signed_at}:{signed_body}")));
        let response = request
            .header("x-grafana-alerting-timestamp", &sent_at.to_string())
            .send()
            .await;
        assert_eq!(response.status, status, "{}", response.text);
    }
    let without_signer = TestApp::with_objects(Vec::new()).await;
    let response = post(&without_signer, &body).header(SIGNATURE, "00").send().await;
    assert!(response.assert_error(401, "unauthorized").contains("--plain"));
}

#[tokio::test]
async fn alerts_key_can_do_nothing_else() {
    let app = TestApp::with_keys(Vec::new(), &keys()).await;
    for (method, path) in operations() {
        let target = format!("/api/v1{}", path.replace("{kind}", "approval").replace("{name}", "x"));
        let request = || app.request(method.clone(), &target);
        let is_public = !request().send_streaming().await.status().is_client_error();
        if is_public || path == "/alerts" {
            continue;
        }
        request().key(SENDER).send().await.assert_error(403, "forbidden");
        let as_bearer = request().header("authorization", &format!("Bearer {SENDER}"));
        as_bearer.send().await.assert_error(401, "unauthorized");
    }
    let form = app
        .request(Method::POST, "/session")
        .header("sec-fetch-site", "same-origin");
    let form = form.header("content-type", "application/x-www-form-urlencoded");
    let response = form.body(format!("key={SENDER}&next=/")).send().await;
    assert!(response.header("set-cookie").is_none());
    assert!(response.text.contains("can only send alerts"));
}

#[tokio::test]
async fn diagnose_web_refuses_alerts() {
    let directory = TempDir::new().unwrap();
    let (recording, output) = (directory.path().join("cluster.yaml"), directory.path().join("output"));
    fs::write(
        &recording,
        "apiVersion: v1\nkind: Pod\nmetadata: {name: a, uid: a}\nstatus: {phase: Running}\n",
    )
    .unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    command.args(["diagnose", "--web", "-f"]).arg(&recording);
    let _server = Process::start(command.stdout(fs::File::create(&output).unwrap()));
    let printed = || fs::read_to_string(&output).unwrap();
    wait_until("the link is printed", async || printed().contains("Ctrl+C")).await;
    let printed = printed();
    let link = printed.lines().find_map(|line| line.strip_prefix("Open http://"));
    let (address, key) = link.unwrap().split_once("/sign-in/").unwrap();
    let body = webhook("firing", &["checkout"]);
    let response = client::send(
        address.parse().unwrap(),
        "POST",
        "/api/v1/alerts",
        &[("x-api-key", key)],
        &body,
    );
    response.unwrap().assert_error(409, "conflict");
}

#[test]
fn keys_add_appends_to_the_file() {
    let directory = TempDir::new().unwrap();
    let file = directory.path().join("keys.yaml");
    let add = || {
        let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
        command.args([
            "keys",
            "add",
            "--role",
            "alerts",
            "--name",
            "alertmanager",
            "--api-keys-file",
        ]);
        command.arg(&file).output().unwrap()
    };
    let added = [add(), add()].map(|output| String::from_utf8(output.stdout).unwrap().trim().to_owned());
    let list = fs::read_to_string(&file).unwrap();
    let keys = KeySet::parse(&list, None).unwrap();
    for key in added {
        assert!(keys.find(&key, Timestamp::now()).is_some() && !list.contains(&key));
    }
    let flow_style = "[{key: a, role: admin}]";
    fs::write(&file, flow_style).unwrap();
    let refused = add();
    assert!(!refused.status.success() && refused.stdout.is_empty());
    assert_eq!(fs::read_to_string(&file).unwrap(), flow_style);
}
