//! Pages tell who gets messages, and promise none that this installation does not send.

use super::*;

const PREVIEW: &str = "The preview sends nothing.";
const INCIDENT: &str = "/incidents/web-oom-kill-1";

fn channel(state: &str) -> Value {
    json!({
        "id": "shop/team/chat", "name": "chat", "type": "slack", "policy": {"namespace": "shop", "name": "team"},
        "namespace": "shop", "namespaces": ["shop"], "destination": "hooks.example",
        "state": state, "message": "The reason.",
    })
}

fn with_channels(notice: &str, states: &[&str]) -> MockApi {
    let channels: Vec<_> = states.iter().copied().map(channel).collect();
    let settings = json!({"notice": notice, "channels": channels, "imported": false});
    MockApi::signed_in().with("/notifications/channels", &Single::<_>::report("Any", settings))
}

fn controllers(state: &str, is_operator_active: bool) -> Single<Value> {
    let controllers = ["notifications", "escalations", "slos", "alerts"];
    let controllers = controllers.map(|name| json!({"name": name, "state": state, "restarts": 0}));
    let report = json!({"leader": true, "operatorActive": is_operator_active, "controllers": controllers});
    Single::report("ControllerReport", report)
}

/// Renders the list and the page of an enabled policy.
async fn policy_pages(api: MockApi, kind: &str) -> [RenderedPage; 2] {
    let item = json!({"name": "team", "namespace": "shop", "kind": "Any", "spec": {"enabled": true}});
    let api = api
        .with(&format!("/policies/{kind}"), &list("Any", 1, vec![&item]))
        .with(&format!("/policies/{kind}/team"), &single("/policies", &item));
    [
        api.clone().render(&format!("/policies?kind={kind}")).await,
        api.render(&format!("/policies/shop/team?kind={kind}")).await,
    ]
}

/// Returns all tabs of the incident in one page.
async fn incident_page(item: IncidentItem, diagnosis: Value, notifications: Value) -> RenderedPage {
    let api = MockApi::signed_in()
        .with(INCIDENT, &Single::new("Incident", item, Default::default()))
        .with(&format!("{INCIDENT}/diagnosis"), &json!({"spec": diagnosis}))
        .with(&format!("{INCIDENT}/notifications"), &json!({"spec": notifications}));
    let mut page = api.clone().render("/incidents/shop/web-oom-kill-1").await;
    for tab in ["changes", "evidence", "timeline&events=all", "details"] {
        let path = format!("/incidents/shop/web-oom-kill-1?tab={tab}");
        page.html += &api.clone().render(&path).await.html;
    }
    page
}

fn with_cause(cause: &str) -> IncidentItem {
    IncidentItem {
        cause: cause.into(),
        risk_score: 100,
        ..incident()
    }
}

#[tokio::test]
async fn overview_tells_when_nobody_is_told() {
    let nobody = "nobody is told";
    for (notice, states, shown, hidden) in [
        ("", &[][..], nobody, "The notification channel"),
        ("", &["imported", "disabled"], nobody, "The notification channel"),
        ("", &["ready", "failing"], "shop/team/chat fails: The reason.", nobody),
        ("", &["invalid"], "shop/team/chat is invalid: The reason.", nobody),
        (
            "",
            &["invalid"; 4],
            "4 notification channels do not work.",
            "is invalid",
        ),
        ("", &["ready"], "Overview", nobody),
        (PREVIEW, &["invalid"], PREVIEW, "is invalid"),
    ] {
        let page = with_channels(notice, states).render("/").await;
        page.assert_contains(shown);
        page.assert_lacks(hidden);
    }
}

#[tokio::test]
async fn overview_names_who_notifies_and_escalates() {
    for (state, is_operator_active, text) in [
        (
            "standby",
            false,
            "Opsdeck handles notifications, escalations, SLOs and alerts.",
        ),
        (
            "paused",
            true,
            "operator handles notifications, escalations and SLOs. Off in this server: alerts.",
        ),
    ] {
        let api = MockApi::signed_in().with("/controllers", &controllers(state, is_operator_active));
        api.render("/").await.assert_contains(text);
    }
}

#[tokio::test]
async fn silent_policy_is_not_called_enabled() {
    for (notice, states, label) in [
        ("", &["ready"][..], "Enabled"),
        ("", &["ready", "failing"], "Failing"),
        ("", &["ready", "invalid"], "Invalid"),
        ("", &["imported"], "Imported"),
        ("", &[], "Sends nothing"),
        (PREVIEW, &["ready"], "Sends nothing"),
    ] {
        let api = with_channels(notice, states).with("/controllers", &controllers("running", false));
        for page in policy_pages(api, "notification").await {
            page.assert_contains(&format!("</svg>{label}</span>"));
            page.assert_contains(notice);
        }
    }
}

#[tokio::test]
async fn policy_without_controller_has_no_effect() {
    for (state, is_operator_active, label, notice) in [
        ("running", false, "Enabled", ""),
        ("paused", true, "Enabled", "The ChatCLI operator acts"),
        ("off", false, "Not in effect", "Nothing acts on these objects"),
    ] {
        let api = MockApi::signed_in().with("/controllers", &controllers(state, is_operator_active));
        for page in policy_pages(api, "escalation").await {
            page.assert_contains(&format!("</svg>{label}</span>"));
            page.assert_contains(notice);
        }
    }
}

#[tokio::test]
async fn settings_show_first_step_and_receiver() {
    let render = |api: MockApi| api.render("/settings");
    let page = render(with_channels("", &[])).await;
    for text in [
        "notifications.slack.webhookUrl",
        "url: https://ops.example.com/api/v1/alerts",
    ] {
        page.assert_contains(text);
    }
    let page = render(with_channels("", &["ready"])).await;
    page.assert_contains("Only admins may send tests");
    page.assert_lacks("Send test");
}

#[tokio::test]
async fn incident_shows_deliveries_and_deadlines() {
    let (at, policy) = ("2026-09-23T11:50:00Z", json!({"namespace": "shop", "name": "gold"}));
    let notifications = json!({
        "deliveries": [{"event": "opened", "channel": "pager", "type": "pagerduty", "state": "pending", "at": at,
            "attempts": 2, "message": "503", "nextAttemptAt": "2026-09-23T11:50:04Z"}],
        "escalation": {"policy": policy, "level": 2, "levels": 3, "stopped": false, "name": "team", "nextAt": "2026-09-23T12:05:00Z"},
        "sla": {"policy": policy, "response": {"dueAt": at, "state": "breached"}, "resolution": {"dueAt": at, "state": "warning"}},
    });
    let page = incident_page(incident(), Value::Null, notifications).await;
    for text in [
        "Not yet delivered to pager",
        "Incident opened · PagerDuty · 2 attempts · 503 · next attempt after 4 s",
        "Level 2 of 3: team",
        "in 5 min",
        "Overdue",
        "Due soon",
        "/policies/shop/gold?kind=sla",
    ] {
        page.assert_contains(text);
    }
}

#[tokio::test]
async fn symptom_claims_no_cause() {
    let alert = json!({"name": "HighLatency", "startsAt": "2026-09-23T11:48:00Z", "labels": {"team": "web"},
        "url": "javascript:alert(1)", "runbookUrl": "https://wiki.example/latency"});
    let diagnosis = json!({"cause": "HighLatency fires.", "alerts": [alert], "alertCount": 3});
    let of_alert = incident_page(with_cause("Alert"), diagnosis, Value::Null).await;
    for text in [
        "Alerts have been firing",
        "team=web",
        "2 more",
        r#"href="https://wiki.example/latency""#,
    ] {
        of_alert.assert_contains(text);
    }
    let of_slo = incident_page(
        with_cause("ErrorBudget"),
        json!({"cause": "The budget is used up.", "confidence": 1}),
        Value::Null,
    )
    .await;
    of_slo.assert_sequence(&["<h2>Error budget</h2>", ">for 12 min</time>", "The budget is used up."]);
    for page in [of_alert, of_slo] {
        for text in [
            "<h2>Cause",
            "<h2>What changed",
            "Next step",
            ">Attempts<",
            "AI analysis",
            "confidence 100",
            "href=\"javascript:",
        ] {
            page.assert_lacks(text);
        }
    }
}

#[tokio::test]
async fn slo_without_data_shows_no_value() {
    let slo = json!({"name": "web", "target": 99.9, "errorBudgetRemaining": 100, "state": "", "message": "The query has no result."});
    let api = MockApi::signed_in().with("/slos/web", &single("/slos", &filled::<SloItem>(slo)));
    let page = api.render("/slos/shop/web").await;
    page.assert_contains("</svg>No data</span>");
    page.assert_contains("The query has no result.");
    page.assert_lacks("of the error budget is left");
}
