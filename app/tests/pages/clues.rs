//! The clues of an incident with an unknown cause, and the graph and the advice beside them.

use super::*;

const CAVEAT: &str = "May omit the errors of pods that are not ready.";

async fn render(workload: &str, mut report: Value, fixes: IncidentFixes) -> RenderedPage {
    let mut item = incident();
    (item.cause, item.resource.name) = ("Crash".into(), workload.into());
    (item.name, item.namespace) = ("web".into(), "shop".into());
    (report["cause"], report["certainty"]) = ("The container exits.".into(), "unknown".into());
    let api = MockApi::signed_in()
        .with("/incidents/web", &json!({"spec": item}))
        .with("/incidents/web/diagnosis", &json!({"spec": report}))
        .with("/incidents/web/fixes", &json!({"spec": fixes}));
    api.render("/incidents/shop/web").await
}

fn log_clue(pod: &str) -> Value {
    let object = json!({"kind": "Pod", "namespace": "shop", "name": pod});
    json!({"source": "log", "text": "no key", "origin": "log", "object": object, "count": 38, "reasons": []})
}

#[tokio::test]
async fn clue_links_to_owner_of_pod() {
    let long = "w".repeat(60);
    let shortened = format!("{}x7k2p", &long[..58]);
    for (workload, pod, is_owner) in [
        ("web", "web-5d7b9c6f84-x7k2p", true),
        ("web", "webhook-5d7b9c6f84-x7k2p", false),
        (long.as_str(), shortened.as_str(), true),
    ] {
        let page = render(workload, json!({"clues": [log_clue(pod)]}), IncidentFixes::default()).await;
        page.assert_contains("<pre>no key</pre>");
        let link = format!("/workloads/shop/{workload}?search=");
        assert_eq!(page.text().contains(&link), is_owner, "{pod}");
    }
}

#[tokio::test]
async fn error_graph_does_not_contradict_clues() {
    let with = async |clues: Vec<Value>, count: f64| {
        let view = json!({"title": "errors in the log"});
        let series = json!({"signal": "log_errors_per_minute", "values": [0.0, null, count], "view": view});
        let graph = json!({"from": "2026-09-23T11:36:00Z", "until": "2026-09-23T11:46:00Z", "series": [series]});
        render("web", json!({"clues": clues, "graph": graph}), IncidentFixes::default()).await
    };
    let page = with(vec![log_clue("web-1")], 0.0).await;
    page.assert_contains("<pre>no key</pre>");
    page.assert_lacks("panel graph");
    with(vec![log_clue("web-1")], 12.0).await.assert_contains(CAVEAT);
    with(Vec::new(), 0.0).await.assert_contains(CAVEAT);
}

#[tokio::test]
async fn graph_marks_only_suspects() {
    const MARK: &str = r#"d="M300 0V100""#;
    const OTHER_CHANGE: &str = "Also changed, not a suspect";
    let with = async |blame: Value| {
        let change = json!({
            "summary": "replicas 3 → 2", "resource": {"kind": "Deployment", "namespace": "shop", "name": "mailer"},
            "field": "spec.replicas", "time": "2026-09-23T11:39:00Z", "blame": blame,
        });
        let series = json!({"view": {"title": "memory", "path": "M0 0H1000"}});
        let graph = json!({"from": "2026-09-23T11:36:00Z", "until": "2026-09-23T11:46:00Z", "series": [series]});
        let report = json!({"changes": [change], "graph": graph});
        render("web", report, IncidentFixes::default()).await
    };
    let page = with(json!("time")).await;
    page.assert_contains(MARK);
    page.assert_lacks(OTHER_CHANGE);
    let page = with(Value::Null).await;
    page.assert_lacks(MARK);
    page.assert_contains(OTHER_CHANGE);
}

#[tokio::test]
async fn advice_has_one_fix_command() {
    const OF_NAMESPACE: &str = "<code>opsdeck fix -n shop</code>";
    let report = json!({"fix": {"text": "Undo the change.", "command": "opsdeck fix -n shop", "readOnly": false}});
    let read_only = IncidentFixes {
        notice: Some("This dashboard is read-only.".into()),
        command: Some("opsdeck fix deployment/web -n shop".into()),
        ..IncidentFixes::default()
    };
    let page = render("web", report.clone(), read_only).await;
    page.assert_contains("<p>Undo the change.</p>");
    page.assert_contains("<code>opsdeck fix deployment/web -n shop</code>");
    page.assert_lacks(OF_NAMESPACE);
    let page = render("web", report, IncidentFixes::default()).await;
    page.assert_contains(OF_NAMESPACE);
}
