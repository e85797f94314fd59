//! The overview says who opens incidents and decides approvals.

use super::*;

async fn overview(is_operator_active: bool, incidents: &str, approvals: &str, message: &str) -> RenderedPage {
    let controllers = json!([
        {"name": "incidents", "state": incidents, "restarts": 0},
        {"name": "approvals", "state": approvals, "restarts": 0, "message": message},
    ]);
    let report = json!({"leader": true, "operatorActive": is_operator_active, "controllers": controllers});
    let report = Single::<_>::report("ControllerReport", report);
    MockApi::signed_in().with("/controllers", &report).render("/").await
}

#[tokio::test]
async fn overview_names_who_acts() {
    let page = overview(false, "standby", "standby", "").await;
    page.assert_contains("Opsdeck opens and resolves incidents. Opsdeck decides approvals.");
    let page = overview(true, "running", "paused", "").await;
    page.assert_contains("Opsdeck opens and resolves incidents. The ChatCLI operator decides approvals.");
    let page = overview(true, "off", "off", "").await;
    page.assert_contains("The ChatCLI operator opens and resolves incidents.");
    let page = overview(false, "off", "off", "").await;
    page.assert_contains("This server diagnoses no cluster. This server records votes, but decides no approvals.");
}

#[tokio::test]
async fn recording_is_not_called_undiagnosed() {
    let server = ServerInfo {
        origin: opsdeck_api::diagnosis::Origin::Recording,
        ..ServerInfo::default()
    };
    let controllers = ["incidents", "approvals"].map(|name| json!({"name": name, "state": "off", "restarts": 0}));
    let report = json!({"leader": true, "operatorActive": false, "controllers": controllers});
    let api = MockApi::with_server(server).with("/controllers", &Single::<_>::report("ControllerReport", report));
    let page = api.render("/").await;
    page.assert_contains("decides no approvals.");
    page.assert_lacks("diagnoses no cluster");
}

#[tokio::test]
async fn overview_shows_problem_of_controller() {
    for state in ["failing", "blocked"] {
        let page = overview(false, "running", state, "A permission is missing.").await;
        page.assert_contains(">A permission is missing.</p>");
        page.assert_lacks("Opsdeck decides approvals.");
    }
}

#[tokio::test]
async fn settings_count_broken_and_limited_parts() {
    let failing = json!({"name": "incidents", "state": "failing", "restarts": 1, "message": "No <b>access</b>."});
    let report = json!({"leader": true, "operatorActive": false, "controllers": [failing]});
    let calendars = vec![json!({"now": [], "next": []})];
    let api = MockApi::signed_in()
        .with("/controllers", &Single::<_>::report("ControllerReport", report))
        .with("/oncall", &List::whole("OnCallList", calendars))
        .with_error("/model", 503, "not ready");
    let page = api.render("/settings").await;
    for text in [
        "1 part is broken.",
        "1 part is limited.",
        "incidents: No &lt;b&gt;access",
        "A calendar has nobody on call now.",
        "level is-Unknown",
    ] {
        page.assert_contains(text);
    }
    page.assert_lacks("No component reports a problem.");
}
