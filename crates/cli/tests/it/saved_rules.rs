//! The log rules that "I know the cause" saves.

use crate::{
    agents::with_recording,
    test_app::{KEYS, OPERATOR, TestApp, VIEWER, access_control},
};
use http::{Method, StatusCode};
use opsdeck_diagnosis::LogRules;
use opsdeck_domain::incidents::evidence::log_rules::stored::{Refusal, StoredRules};
use opsdeck_server::state::App;
use opsdeck_store::{
    catalog::Catalog,
    document::Location,
    log_rules::{self, RuleStore},
};
use serde_json::{Value, json};

/// Returns the path of the form's route.
async fn declare(app: &TestApp) -> String {
    let body = json!({"namespace": "shop", "workload": "payments", "title": "Payments fail"});
    let incident = app.post("/incidents/declare", OPERATOR, &body.to_string()).await.json();
    let name = incident["spec"]["name"].as_str().unwrap();
    format!("/incidents/{name}/cause?namespace=shop")
}

async fn get(app: &TestApp, path: &str) -> Value {
    app.get(&format!("/api/v1{path}")).key(VIEWER).expect_ok().await.json()
}

fn body(text: &str) -> Value {
    json!({"cause": "Key \"b\": not active", "advice": "Activate it.", "recognize": true, "text": text})
}

#[tokio::test]
async fn saved_rule_is_listed_audited_and_deleted() {
    let app = TestApp::with_notifications(Vec::new(), None, &[]).await;
    let path = declare(&app).await;
    for _ in 0..2 {
        let response = app
            .post(&path, OPERATOR, &body("unknown signing key").to_string())
            .await;
        assert_eq!(response.json()["spec"]["correction"]["cause"], "Key \"b\": not active");
    }
    let rules = get(&app, "/log-rules").await["items"].take();
    assert_eq!(rules.as_array().unwrap().len(), 1);
    assert_eq!([&rules[0]["namespace"], &rules[0]["workload"]], ["shop", "payments"]);
    assert!(get(&app, "/audit").await.to_string().contains("log_rule_saved"));

    let rule: opsdeck_api::log_rule::LogRule = serde_json::from_value(rules[0].clone()).unwrap();
    let file = LogRules::parse(rule.to_yaml().as_bytes()).unwrap();
    assert!(file.match_line("refused: Unknown signing key k-2"));

    let target = format!("/api/v1/log-rules/{}", rule.id);
    app.request(Method::DELETE, &target).key(OPERATOR).expect_ok().await;
    assert_eq!(get(&app, "/log-rules").await["items"], json!([]));
    assert!(get(&app, "/audit").await.to_string().contains("log_rule_deleted"));
}

#[tokio::test]
async fn invalid_rule_changes_nothing() {
    let app = TestApp::with_notifications(Vec::new(), None, &[]).await;
    let path = declare(&app).await;
    for (member, value) in [
        ("text", json!("e*")),
        ("text", json!("password ***")),
        ("advice", json!("")),
        ("cause", json!("a".repeat(81))),
        ("action", json!("RestartDeployment")),
    ] {
        let mut body = body("unknown signing key");
        body[member] = value;
        let response = app.post(&path, OPERATOR, &body.to_string()).await;
        assert_eq!(response.status, StatusCode::BAD_REQUEST, "{body}");
        assert!(response.text.contains(member), "{response:?}");
    }
    assert_eq!(get(&app, "/log-rules").await["items"], json!([]));
    assert!(get(&app, &path.replace("/cause", "")).await["spec"]["correction"].is_null());
}

#[tokio::test]
async fn error_names_the_real_fault() {
    let app = TestApp::with_notifications(Vec::new(), None, &[]).await;
    let path = declare(&app).await;
    for (member, value, expected) in [
        ("text", "unknown\nsigning key", "has several lines"),
        (
            "scope",
            "team",
            "scope must be one of `workload`, `namespace`, `cluster`",
        ),
        // Chats put these characters around names.
        ("cause", "Ask \u{2068}Ana\u{2069}", r#""cause":"Ask Ana""#),
    ] {
        let mut body = body("unknown signing key");
        body[member] = value.into();
        let response = app.post(&path, OPERATOR, &body.to_string()).await;
        assert!(response.text.contains(expected), "{response:?}");
    }
}

fn rule(namespace: &str, number: usize) -> opsdeck_api::log_rule::LogRule {
    let rule = json!({
        "id": format!("{namespace}-{number}"), "title": "Expired", "advice": "Renew it. ".repeat(40),
        "text": "has expired", "namespace": namespace, "author": namespace, "createdAt": "",
    });
    serde_json::from_value(rule).unwrap()
}

#[test]
fn full_namespaces_leave_room_for_others() {
    let mut stored = StoredRules::default();
    let mut fill = |namespace: &str| (0..).find_map(|number| stored.add(&rule(namespace, number)).err());
    assert_eq!(fill("team-0"), Some(Refusal::Full));
    assert!((1..12).any(|team| fill(&format!("team-{team}")) == Some(Refusal::Crowded)));
    assert_eq!(stored.add(&rule("shop", 0)), Ok(()));
}

#[tokio::test]
async fn crowded_rules_warn_with_their_author() {
    let app = TestApp::with_objects(Vec::new()).await;
    assert!(!get(&app, "/warnings").await.to_string().contains("room for log rules"));
    let fill = |stored: &mut StoredRules| {
        for number in 0..170 {
            let mut rule = rule(&format!("shop-{number}"), 0);
            rule.author = "ana".into();
            stored.rules.push(rule);
        }
        Ok(())
    };
    app.state.log_rules.update(app.catalog(), fill).await.unwrap();
    assert!(get(&app, "/warnings").await.to_string().contains("ana has saved 170"));
}

#[tokio::test]
async fn damaged_rules_warn_until_repaired() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, r#"{"rules": ["#).unwrap();
    let app = App {
        log_rules: RuleStore::load(Location::file(file.path().into()), &Catalog::new(1)).await,
        ..with_recording(access_control(KEYS, "")).await
    };
    let app = TestApp::from_app(app, None);
    assert!(
        get(&app, "/warnings")
            .await
            .to_string()
            .contains("log-rules.json damaged")
    );

    std::fs::write(&file, "{}").unwrap();
    app.state.log_rules.update(app.catalog(), |_| Ok(())).await.unwrap();
    assert!(!get(&app, "/warnings").await.to_string().contains("log-rules.json"));
}

#[tokio::test]
async fn export_has_the_rules_of_its_namespaces() {
    let location = Location::default();
    log_rules::import(&location, &[rule("shop", 0), rule("bank", 0)])
        .await
        .unwrap();
    let item = log_rules::export(&location, &["shop".into()]).await.unwrap().unwrap();
    let stored: StoredRules = serde_json::from_str(item["data"][log_rules::FILE].as_str().unwrap()).unwrap();
    assert_eq!(stored.rules, [rule("shop", 0)]);
}
