//! The events of an incident, and those that its post-mortem keeps.

use crate::test_app::{OPERATOR, TestApp, VIEWER};
use opsdeck_controllers::Name;
use opsdeck_resources::{Change, Issue, PostMortem, Typed as _, Verb};
use opsdeck_testkit::{fixtures::incident, wait::wait_until};
use serde_json::{Value, json};

const INCIDENT: &str = "/api/v1/incidents/checkout-oom";
const POSTMORTEM: &str = "/api/v1/postmortems/pm-checkout-oom";

async fn act(app: &TestApp, verb: &str, body: Value) {
    let response = app
        .post(&format!("/incidents/checkout-oom/{verb}"), OPERATOR, &body.to_string())
        .await;
    assert_eq!(response.status, 200, "{verb}: {}", response.text);
}

async fn get(app: &TestApp, target: &str) -> Value {
    app.get(target).key(VIEWER).expect_ok().await.json()
}

/// Returns the type and the note of each event of a person.
fn of_people(events: &Value) -> Vec<String> {
    let events = events
        .as_array()
        .unwrap()
        .iter()
        .filter(|event| event["actor"]["type"] == "person");
    let line = |event: &Value| {
        format!(
            "{} {}",
            event["type"].as_str().unwrap(),
            event["note"].as_str().unwrap_or_default()
        )
    };
    events.map(|event| line(event).trim().to_owned()).collect()
}

async fn with_six_actions() -> TestApp {
    let mut issue = json!(*incident().critical());
    (issue["spec"]["source"], issue["spec"]["resource"]["namespace"]) = ("watcher".into(), "shop".into());
    let app = TestApp::with_notifications(vec![issue], None, &[Name::PostMortems]).await;
    act(&app, "acknowledge", json!({})).await;
    act(&app, "assign", json!({"assignee": "Tomasz"})).await;
    act(&app, "comment", json!({"text": "Try password=hunter2"})).await;
    act(&app, "snooze", json!({"duration": "2h"})).await;
    act(&app, "resolve", json!({"resolution": "Restarted"})).await;
    act(&app, "reopen", json!({"reason": "It is back"})).await;
    app
}

const SIX_ACTIONS: [&str; 6] = [
    "acknowledged",
    "assigned",
    "commented Try password=***",
    "snoozed",
    "resolved Restarted",
    "reopened It is back",
];

#[tokio::test]
async fn each_action_is_listed_once() {
    let app = with_six_actions().await;
    let events = get(&app, &format!("{INCIDENT}/events?machinery=false")).await["items"].take();
    assert_eq!(of_people(&events), SIX_ACTIONS);
    let name = events[1]["actor"]["name"].as_str().unwrap();
    assert_eq!(events[2]["assignee"], "Tomasz");
    assert_eq!(events[2]["text"], format!("Assigned to Tomasz by {name}"));
    let translated = get(&app, &format!("{INCIDENT}/events?lang=pt-BR")).await;
    assert_eq!(translated["items"][2]["text"], format!("Atribuído a Tomasz por {name}"));
}

#[tokio::test]
async fn events_are_paged_in_both_orders() {
    let app = with_six_actions().await;
    let page = get(
        &app,
        &format!("{INCIDENT}/events?machinery=false&sort=-at&pageSize=2&page=2"),
    )
    .await;
    assert_eq!(page["metadata"]["totalCount"], 7);
    assert_eq!(of_people(&page["items"]), [SIX_ACTIONS[3], SIX_ACTIONS[2]]);
    for query in ["sort=name", "machinery=some", "page=0"] {
        let response = app.get(&format!("{INCIDENT}/events?{query}")).key(VIEWER).send().await;
        assert_eq!(response.status, 400, "{query}");
    }
}

#[tokio::test]
async fn postmortem_outlasts_audit_log_and_incident() {
    let app = with_six_actions().await;
    let second = jiff::Timestamp::now().as_second();
    wait_until("the next second", async || jiff::Timestamp::now().as_second() > second).await;
    act(&app, "resolve", json!({"resolution": "Fixed the leak"})).await;
    let stored = async || {
        let response = app
            .get(&format!("{POSTMORTEM}?namespace=shop"))
            .key(VIEWER)
            .send()
            .await;
        response.json()["spec"].take()
    };
    let has = async |text: &str| stored().await["events"].to_string().contains(text);
    let is_noted = || {
        let edition = |annotations: Value| annotations["opsdeck.io/post-mortem"].clone();
        edition(app.annotations::<Issue>("shop", "checkout-oom"))
            == edition(app.annotations::<PostMortem>("shop", "pm-checkout-oom"))
    };
    wait_until("the post-mortem is written", async || {
        has("Fixed the leak").await && is_noted()
    })
    .await;
    let delete = async |address| {
        app.state
            .writer
            .write(Change::unconditional(address, Verb::Delete))
            .await
            .unwrap()
    };
    for event in app.audit_events() {
        delete(event.address()).await;
    }
    act(&app, "comment", json!({"text": "Afterwards"})).await;
    wait_until("the comment is added", async || has("Afterwards").await).await;
    delete(incident().address()).await;

    let later = ["resolved Fixed the leak", "commented Afterwards"];
    assert_eq!(
        of_people(&stored().await["events"]),
        [&SIX_ACTIONS[..], &later].concat()
    );
    let markdown = app
        .get(&format!("{POSTMORTEM}/markdown?namespace=shop"))
        .key(VIEWER)
        .expect_ok()
        .await
        .text;
    for part in ["Assigned to Tomasz by ", "Snoozed until ", ": Fixed the leak."] {
        assert!(markdown.contains(part), "{part} in {markdown}");
    }
}

#[tokio::test]
async fn page_shows_breach_of_sla() {
    let breach = json!({
        "number": 1, "kind": "sla_breached", "topic": "response", "audience": "rules",
        "at": "2026-09-23T11:50:00Z", "text": "No response within 2m",
    });
    let issue = incident().annotated("opsdeck.io/reminders", &json!({"history": [breach]}).to_string());
    let app = TestApp::with_objects(vec![json!(*issue)]).await;
    let page = app
        .get("/incidents/shop/checkout-oom?tab=timeline")
        .key(VIEWER)
        .expect_ok()
        .await
        .text;
    assert!(
        page.contains("SLA breached") && page.contains("No response within 2m"),
        "{page}"
    );
}
