//! Silences, and incidents that people dismiss, correct or declare.

use crate::test_app::{ADMIN, OPERATOR, TestApp, TestResponse, VIEWER};
use http::Method;
use opsdeck_controllers::Name;
use opsdeck_domain::notifications::silences::{Silences, request::configured};
use opsdeck_resources::API_VERSION;
use opsdeck_testkit::{
    fixtures::{at, incident},
    receivers::{Receiver, Vendor},
    wait::wait_until,
};
use serde_json::{Value, json};

async fn start() -> (TestApp, Receiver) {
    let hook = Receiver::start(Vendor::Webhook);
    let channels = json!([{"name": "hook", "type": hook.kind(), "config": hook.settings()}]);
    let policy = json!({
        "apiVersion": API_VERSION, "kind": "NotificationPolicy", "metadata": {"name": "team", "namespace": "default"},
        "spec": {"enabled": true, "channels": channels, "rules": [{"name": "all", "channels": ["hook"]}]},
    });
    let controllers = [Name::Notifications, Name::Alerts, Name::PostMortems];
    let app = TestApp::with_notifications(vec![policy], None, &controllers).await;
    app.post("/notifications/policies/team/enable", ADMIN, "").await;
    (app, hook)
}

async fn try_post(app: &TestApp, path: &str, body: Value) -> TestResponse {
    app.post(path, OPERATOR, &body.to_string()).await
}

async fn post(app: &TestApp, path: &str, body: Value) -> Value {
    let response = try_post(app, path, body).await;
    assert!(response.status.is_success(), "{response:?}");
    response.json()["spec"].take()
}

async fn get(app: &TestApp, path: &str) -> Value {
    app.get(&format!("/api/v1{path}")).key(VIEWER).expect_ok().await.json()
}

/// Returns the path of the alert's incident, when that has its status.
async fn fire(app: &TestApp, name: &str, deployment: &str) -> String {
    let labels = json!({"alertname": name, "namespace": "shop", "deployment": deployment, "severity": "critical"});
    let alert = json!({"labels": labels, "startsAt": "2026-09-23T12:00:00Z"});
    let receipt = post(app, "/alerts", json!({"alerts": [alert]})).await;
    let path = format!("/incidents/{}", receipt["incidents"][0]["name"].as_str().unwrap());
    wait_until("it is detected", async || {
        get(app, &path).await["spec"]["state"] == "Detected"
    })
    .await;
    path
}

async fn wait_until_held(app: &TestApp, path: &str) {
    let notice = async || get(app, &format!("{path}/notifications")).await["spec"]["notice"].take();
    wait_until("it is held", async || {
        notice().await == "A silence has held back the messages."
    })
    .await;
}

#[tokio::test]
async fn silenced_alert_is_announced_after_end() {
    let (app, hook) = start().await;
    let silence = post(
        &app,
        "/silences",
        json!({"namespace": "shop", "reason": "Tests", "duration": "1h"}),
    )
    .await;
    let path = fire(&app, "Slow", "web").await;
    wait_until_held(&app, &path).await;
    assert!(hook.requests().is_empty());
    let why = get(&app, &format!("{path}/why")).await["spec"]["answers"][0].take();
    assert!(why["setting"].as_str().unwrap().contains("Silences"), "{why}");
    assert_eq!(get(&app, &path).await["spec"]["silenced"]["until"], silence["endsAt"]);
    assert_eq!(
        get(&app, "/silences/matches?cause=Alert").await["spec"]["incidents"],
        json!(["web: Slow"])
    );

    let target = format!("/api/v1/silences/{}", silence["id"].as_str().unwrap());
    app.request(Method::DELETE, &target).key(OPERATOR).expect_ok().await;
    assert_eq!(hook.wait_for(1).await[0].json["event"], "opened");
    assert_eq!(get(&app, "/silences").await["items"], json!([]));
    let mut events = app.map_audit_events(|event| event.event_type.clone());
    events.retain(|event| event.starts_with("silence"));
    assert_eq!(events, ["silence_created", "silence_ended"]);
}

#[tokio::test]
async fn silenced_alert_hides_no_other_alert() {
    let (app, hook) = start().await;
    post(
        &app,
        "/silences",
        json!({"labels": {"alertname": "Slow"}, "reason": "Noisy", "duration": "1h"}),
    )
    .await;
    wait_until_held(&app, &fire(&app, "Slow", "web").await).await;
    fire(&app, "Down", "web").await;
    assert_eq!(hook.wait_for(1).await[0].json["event"], "opened");
}

#[tokio::test]
async fn invalid_silence_names_its_mistake() {
    let app = TestApp::with_objects(Vec::new()).await;
    for (member, value, expected) in [
        ("namespace", json!(" "), "needs a selector"),
        ("workload", json!(""), "workload is empty"),
        ("maxSeverity", json!(""), "maxSeverity is empty"),
        (
            "window",
            json!({"days": ["Sunday"], "startHour": 2, "endHour": 4, "timeZone": "Asia/Tokyo"}),
            "unknown field",
        ),
        ("namespace", json!("dev-*"), "invalid namespace"),
        ("reason", json!(" "), "reason is required"),
        ("endsAt", json!("2020-01-01T00:00:00Z"), "in the past"),
        ("endsAt", json!(""), "needs an end"),
        ("startsAt", json!("2099-02-01 10:00"), "after startsAt"),
        ("cause", json!("Crash"), "invalid cause"),
        ("worklaod", json!("web"), "unknown field"),
        (
            "window",
            json!({"days": ["Monday", "Sundy"], "startHour": 1, "endHour": 2}),
            "Sundy",
        ),
    ] {
        let mut body = json!({"namespace": "shop", "reason": "Tests", "endsAt": "2099-01-01T00:00:00Z"});
        body[member] = value;
        let response = try_post(&app, "/silences", body).await;
        assert!(
            response.status == 400 && response.text.contains(expected),
            "{response:?}"
        );
    }
}

#[tokio::test]
async fn empty_namespace_beside_cause_returns_400() {
    let app = TestApp::with_objects(Vec::new()).await;
    let body = json!({"namespace": "", "cause": "Alert", "reason": "Tests", "duration": "1h"});
    let response = try_post(&app, "/silences", body).await;
    assert!(
        response.status == 400 && response.text.contains("namespace is empty"),
        "{response:?}"
    );
}

#[tokio::test]
async fn full_namespace_leaves_room_for_others() {
    let app = TestApp::with_objects(Vec::new()).await;
    let body =
        |namespace: &str, number: u32| json!({"namespace": namespace, "reason": number.to_string(), "duration": "1h"});
    for number in (0..50).chain([0]) {
        post(&app, "/silences", body("dev", number)).await;
    }
    assert_eq!(try_post(&app, "/silences", body("dev", 50)).await.status, 409);
    post(&app, "/silences", body("shop", 0)).await;
}

#[test]
fn planned_silence_keeps_its_time_zone() {
    for (start, expected) in [
        ("2027-03-06", Some("2027-03-06T00:00:00Z")),
        ("2027-03-06T22:00", Some("2027-03-06T22:00:00Z")),
        ("2027-03-06 22:00+02:00", Some("2027-03-06T20:00:00Z")),
        ("2027-03-06 22:00[Asia/Tokyo]", Some("2027-03-06T13:00:00Z")),
        ("2027-03-06 22:00[Asia/Tokio]", None),
    ] {
        let body = serde_json::from_value(json!({"node": "one", "reason": "Kernel", "startsAt": start})).unwrap();
        assert_eq!(configured(&body).ok().and_then(|it| it.starts_at).as_deref(), expected);
    }
}

#[test]
fn recurring_silence_follows_its_time_zone() {
    let window = json!({"days": ["Saturday"], "startHour": 23, "endHour": 2, "timezone": "Europe/Berlin"});
    let body = serde_json::from_value(json!({"namespace": "shop", "reason": "Patches", "window": window})).unwrap();
    let silences = Silences {
        all: vec![configured(&body).unwrap()],
        ..Silences::default()
    };
    let (start, end) = (at("2026-09-26T21:00:00Z"), at("2026-09-27T00:00:00Z"));
    let before = silences.on_issue(&incident(), at("2026-09-26T20:59:59Z"));
    assert_eq!((before.silenced, before.changes_at), (None, Some(start)));
    assert_eq!(
        [start, end].map(|now| silences.until(&incident(), now)),
        [Some(end), None]
    );
}

#[tokio::test]
async fn dismissed_incident_counts_nowhere() {
    let (app, _hook) = start().await;
    let (dismissed, real) = (fire(&app, "Slow", "web").await, fire(&app, "Slow", "api").await);
    let target = format!("{dismissed}/dismiss");
    assert_eq!(try_post(&app, &target, json!({})).await.status, 400);
    assert_eq!(
        post(&app, &target, json!({"reason": "Load test"})).await["ending"],
        "Dismissed"
    );
    assert_eq!(try_post(&app, &target, json!({"reason": "Again"})).await.status, 409);
    post(&app, &format!("{real}/resolve"), json!({})).await;
    let written = async || get(&app, "/postmortems").await["items"].to_string();
    wait_until("the real one has a post-mortem", async || {
        written().await.contains("pm-api")
    })
    .await;
    assert!(!written().await.contains("pm-web"));
    let mttr = get(&app, "/analytics/mttr").await.to_string();
    assert!(mttr.contains(r#""count":1"#), "{mttr}");
}

#[tokio::test]
async fn correction_lasts_and_shows_next_time() {
    let (app, _hook) = start().await;
    let first = fire(&app, "Slow", "web").await;
    post(
        &app,
        &format!("{first}/correct"),
        json!({"severity": "low", "cause": "Backup"}),
    )
    .await;
    fire(&app, "Slower", "web").await;
    assert_eq!(
        post(&app, &format!("{first}/resolve"), json!({})).await["severity"],
        "low"
    );
    let next = fire(&app, "Slowest", "web").await;
    assert_eq!(
        get(&app, &format!("{next}/diagnosis")).await["spec"]["earlierCorrection"]["cause"],
        "Backup"
    );
}

#[tokio::test]
async fn declared_incident_is_announced_despite_silence() {
    let (app, hook) = start().await;
    post(
        &app,
        "/silences",
        json!({"namespace": "shop", "reason": "Tests", "duration": "1h"}),
    )
    .await;
    let declared = post(
        &app,
        "/incidents/declare",
        json!({"title": "Charged twice", "namespace": "shop"}),
    )
    .await;
    assert_eq!(declared["state"], "Detected");
    assert!(hook.wait_for(1).await[0].json.to_string().contains("Charged twice"));
    wait_until("it has a number", async || {
        get(&app, "/incidents").await.to_string().contains("INC-")
    })
    .await;
}

#[tokio::test]
async fn repeated_declaration_opens_one_incident() {
    let app = TestApp::with_objects(Vec::new()).await;
    let declare = async |member: &str, severity: &str| {
        let body = json!({"title": "Charged twice", "namespace": "shop", member: severity});
        try_post(&app, "/incidents/declare", body).await
    };
    assert!(declare("severty", "low").await.text.contains("unknown field"));
    let (first, repeat) = (declare("severity", "low").await, declare("severity", "low").await);
    assert_eq!([first.status, repeat.status], [201, 200]);
    assert_eq!(declare("severity", "critical").await.status, 201);
    let name = repeat.json()["spec"]["name"].take();
    post(
        &app,
        &format!("/incidents/{}/resolve", name.as_str().unwrap()),
        json!({}),
    )
    .await;
    assert_eq!(declare("severity", "low").await.status, 201);
}

#[tokio::test]
async fn made_up_namespaces_leave_room_for_others() {
    let keys = "- {key: root, role: admin}
- {key: shop, role: operator, name: shop, namespaces: [shop-*]}
- {key: bank, role: operator, name: bank, namespaces: [bank]}";
    let app = TestApp::with_keys(Vec::new(), keys).await;
    let create = async |key: &str, namespace: String, reason: &str| {
        let body = json!({"namespace": namespace, "maxSeverity": "low", "reason": reason});
        app.post("/silences", key, &body.to_string()).await.status
    };
    let warnings = async || app.get("/api/v1/warnings").key("root").expect_ok().await.text;
    assert!(!warnings().await.contains("room for silences"));
    let (reason, mut count) = ("\u{1d11e}".repeat(500), 0);
    while create("shop", format!("shop-{count}"), &reason).await == 201 {
        count += 1;
        assert!(count < 200);
    }
    assert_eq!(create("bank", "bank".into(), &reason).await, 201);
    assert_eq!(create("root", "blog".into(), &reason).await, 201);
    assert!(warnings().await.contains(&format!("shop has created {count} of them")));
}

#[test]
fn only_stored_window_may_have_unknown_members() {
    let window = json!({"days": ["Sunday"], "startHour": 2, "endHour": 4, "timeZone": "Asia/Tokyo"});
    serde_json::from_value::<opsdeck_api::silence::SilenceWindow>(window.clone()).unwrap();
    let silences = json!([{"namespace": "shop", "reason": "Patches", "window": window}]).to_string();
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    let output = command
        .args(["config", "check", "--silences", &silences])
        .output()
        .unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(
        !output.status.success() && error.contains("unknown field `timeZone`"),
        "{error}"
    );
}

#[tokio::test]
async fn extended_silence_keeps_id_and_author() {
    let app = TestApp::with_objects(Vec::new()).await;
    let body = json!({"namespace": "shop", "reason": "Tests", "endsAt": "2099-01-01T00:00:00Z"});
    let mut expected = post(&app, "/silences", body).await;
    let path = format!("/silences/{}/extend", expected["id"].as_str().unwrap());
    assert_eq!(try_post(&app, &path, json!({"duration": "soon"})).await.status, 400);
    app.post(&path, ADMIN, r#"{"duration": "4h"}"#).await;
    expected["endsAt"] = "2099-01-01T04:00:00Z".into();
    assert_eq!(get(&app, "/silences").await["items"], json!([expected]));
    let events = app.map_audit_events(|event| event.event_type.clone());
    assert!(events.contains(&"silence_extended".to_owned()), "{events:?}");
}

#[tokio::test]
async fn simultaneous_extensions_add_up() {
    let app = TestApp::with_objects(Vec::new()).await;
    let body = json!({"namespace": "shop", "reason": "Tests", "endsAt": "2099-01-01T00:00:00Z"});
    let silence = post(&app, "/silences", body).await;
    let path = format!("/silences/{}/extend", silence["id"].as_str().unwrap());
    let extensions = (0..4).map(|_| post(&app, &path, json!({"duration": "1h"})));
    let responses = futures_util::future::join_all(extensions).await;
    let mut ends: Vec<_> = responses.iter().map(|it| it["endsAt"].as_str().unwrap()).collect();
    ends.sort_unstable();
    assert_eq!(ends, [1, 2, 3, 4].map(|hour| format!("2099-01-01T0{hour}:00:00Z")));
    assert_eq!(get(&app, "/silences").await["items"][0]["endsAt"], ends[3]);
}

#[tokio::test]
async fn edited_silence_stays_one_entry() {
    let app = TestApp::with_objects(Vec::new()).await;
    let body = json!({"namespace": "shop", "labels": {"tier": "test"}, "reason": "First", "duration": "1h"});
    let first = post(&app, "/silences", body).await;
    let body = json!({"namespace": "shop", "reason": "Planned", "startsAt": "2099-01-01T00:00:00Z", "duration": "1h"});
    let planned = post(&app, "/silences", body).await;
    assert_eq!(get(&app, "/silences?ended=true").await["items"], json!([]));
    for old in [&first, &planned] {
        let body = json!({"namespace": "shop", "labels": {"tier": "dev"}, "reason": "Second", "duration": "1h", "replaces": old["id"]});
        assert_eq!(app.post("/silences", ADMIN, &body.to_string()).await.status, 201);
    }
    let (current, ended) = (get(&app, "/silences").await, get(&app, "/silences?ended=true").await);
    assert_eq!(
        json!([current["items"][0]["reason"], current["items"][1]]),
        json!(["Second", null])
    );
    assert_eq!(ended["items"], json!([]));
    let edited = &current["items"][0];
    assert_ne!(edited["author"], first["author"], "the reason is that of the editor");

    let target = format!("/api/v1/silences/{}", edited["id"].as_str().unwrap());
    app.request(Method::DELETE, &target).key(ADMIN).expect_ok().await;
    let ended = get(&app, "/silences?ended=true").await;
    assert_eq!(ended["items"][1], Value::Null);
    for member in ["id", "namespace", "labels", "reason", "author"] {
        assert_eq!(ended["items"][0][member], edited[member], "{member}");
    }
    let body = json!({"namespace": "shop", "reason": "Third", "duration": "1h", "replaces": first["id"]});
    assert_eq!(try_post(&app, "/silences", body).await.status, 404);
}

#[tokio::test]
async fn new_end_keeps_the_author() {
    let app = TestApp::with_objects(Vec::new()).await;
    let first = post(
        &app,
        "/silences",
        json!({"namespace": "shop", "reason": "Load test", "duration": "1h"}),
    )
    .await;
    let body = json!({"namespace": "shop", "reason": "Load test", "duration": "7d", "replaces": first["id"]});
    assert_eq!(app.post("/silences", ADMIN, &body.to_string()).await.status, 201);
    assert_eq!(get(&app, "/silences").await["items"][0]["author"], first["author"]);
}

#[tokio::test]
async fn refused_replacement_keeps_the_old_silence() {
    let app = TestApp::with_objects(Vec::new()).await;
    let old = post(
        &app,
        "/silences",
        json!({"namespace": "bank", "reason": "Tests", "duration": "1h"}),
    )
    .await;
    let body = |number: usize| json!({"namespace": "shop", "workload": format!("w{number}"), "reason": "a ".repeat(250), "duration": "1h"});
    let mut number = 0;
    while try_post(&app, "/silences", body(number)).await.status == 201 {
        number += 1;
    }
    let mut replacement = body(number);
    replacement["replaces"] = old["id"].clone();
    assert_eq!(try_post(&app, "/silences", replacement).await.status, 409);
    // A further write reads the stored silences again.
    post(
        &app,
        &format!("/silences/{}/extend", old["id"].as_str().unwrap()),
        json!({"duration": "1h"}),
    )
    .await;
}

#[tokio::test]
async fn list_counts_the_covered_incidents() {
    let (app, _hook) = start().await;
    fire(&app, "Slow", "web").await;
    for (workload, incidents) in [("web", 1), ("cart", 0)] {
        let body = json!({"namespace": "shop", "workload": workload, "reason": "Tests", "duration": "1h"});
        post(&app, "/silences", body).await;
        let list = get(&app, "/silences?covers=true").await;
        let added = list["items"].as_array().unwrap().last().unwrap();
        assert_eq!(added["covers"]["incidents"], incidents, "{workload}");
    }
}

#[test]
fn form_scope_becomes_selectors() {
    let fields = [
        ("duration", "1h"),
        ("endsAt", ""),
        ("selectors", "namespace=shop&workload=web&reason=other"),
    ];
    let body = |fields: [(&str, &str); 3]| {
        let fields = (fields.iter()).fold(opsdeck_api::Query::default(), |all, (name, text)| all.and(name, text));
        opsdeck_api::form::Write::of(&fields).body
    };
    assert_eq!(
        body(fields),
        json!({"namespace": "shop", "workload": "web", "duration": "1h"})
    );
    let with_end = [
        ("duration", "until"),
        ("endsAt", "2099-01-01T22:00Z"),
        ("selectors", "node=a"),
    ];
    assert_eq!(body(with_end), json!({"node": "a", "endsAt": "2099-01-01T22:00:00Z"}));
}
