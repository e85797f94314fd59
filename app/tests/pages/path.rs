//! The sentence and the path of an incident.

use super::*;

fn object(kind: &str, name: &str) -> Value {
    json!({"kind": kind, "name": name, "namespace": "shop"})
}

/// Returns a diagnosis in which a ConfigMap breaks `web`, five callers and an Ingress.
fn report() -> Value {
    let step = |role, resource, relation, needed| json!({"role": role, "resource": resource, "relation": relation, "dependsOn": needed});
    let (web, service) = (object("Deployment", "web"), object("Service", "cart-0"));
    let caller = |number| object("Deployment", &format!("cart-{number}"));
    let mut path = vec![json!({"role": "Cause", "resource": web})];
    path.extend((0..5).map(|number| step("Affected", caller(number), "Calls", web.clone())));
    path.push(step("Route", service.clone(), "Selects", caller(0)));
    path.push(step("Route", object("Ingress", "front"), "RoutesTo", service));
    json!({"cause": "No pod is ready.", "certainty": "shown", "path": path, "affectedCount": 5, "changes": [
        {"summary": "PORT 1 → 2", "resource": object("ConfigMap", "settings"), "field": "data", "blame": "evidence"}]})
}

async fn render(report: Value, status: IncidentStatus, page: &str) -> RenderedPage {
    let item = IncidentItem {
        cause: "Crash".into(),
        status,
        ..incident()
    };
    let post_mortem = filled::<PostMortemItem>(json!({"issueRef": "web"}));
    let api = MockApi::signed_in()
        .with("/incidents/web", &json!({"spec": item}))
        .with("/incidents/web/diagnosis", &json!({"spec": report}))
        .with("/incidents/web/fixes", &json!({"spec": IncidentFixes::default()}))
        .with("/postmortems/web", &single("/postmortems", &post_mortem));
    api.render(page).await
}

#[tokio::test]
async fn path_names_three_callers_and_route() {
    let page = render(report(), incident().status, "/incidents/shop/web").await;
    for text in [
        "<h2>Change</h2>",
        ">PORT 1 → 2<",
        ">cart-2<",
        ">2 more<",
        "Ingress, via cart-0",
    ] {
        page.assert_contains(text);
    }
    page.assert_lacks(">cart-3<");
    page.assert_lacks("is-cause inferred");
}

#[tokio::test]
async fn sentence_sums_up_an_unknown_cause() {
    let mut report = report();
    (report["certainty"], report["replicas"]) = ("unknown".into(), json!({"ready": 0, "desired": 1}));
    let applying = status(Stage::Applying, "2026-09-23T11:48:00Z", None);
    let page = render(report, applying, "/incidents/shop/web").await;
    page.assert_contains("Fix in progress. 0 of 1 replicas ready");
    page.assert_contains("<b>5 callers and the route front</b>");
}

#[tokio::test]
async fn unknown_cause_is_headed_as_problem() {
    let mut report = report();
    (report["certainty"], report["changes"][0]["blame"]) = ("unknown".into(), "time".into());
    let page = render(report, incident().status, "/incidents/shop/web").await;
    page.assert_contains(r#"aria-label="Problem""#);
    page.assert_lacks(r#"class="dim pre">No pod is ready."#);
}

#[tokio::test]
async fn suspects_are_dashed_and_not_blamed() {
    let mut report = report();
    (report["certainty"], report["changes"][0]["blame"]) = ("likely".into(), "time".into());
    let page = render(report, incident().status, "/incidents/shop/web").await;
    for text in ["Suspected change", "is-change inferred", "is-cause inferred"] {
        page.assert_contains(text);
    }
    page.assert_lacks("<h2>Change</h2>");
}

#[tokio::test]
async fn clues_are_listed_unless_cause_is_shown() {
    let (mut report, web) = (report(), object("Deployment", "web"));
    report["clues"] = json!([{
        "source": "log", "text": "<b>no key", "origin": "log", "object": web, "count": 38, "reasons": ["notInHealthyPods"],
    }]);
    report["ruledOut"] = json!([{"check": "memory", "text": "41% of the limit", "object": web}]);
    let page = render(report.clone(), incident().status, "/incidents/shop/web").await;
    page.assert_lacks("<h2>What is new</h2>");
    report["certainty"] = "unknown".into();
    let page = render(report, incident().status, "/incidents/shop/web").await;
    for text in [
        "<h2>What is new</h2>",
        "&lt;b&gt;no key",
        "Not in healthy pods",
        "38 lines",
        "<dd>41% of the limit</dd>",
        "Cause unknown",
    ] {
        page.assert_contains(text);
    }
}

#[tokio::test]
async fn hidden_cause_is_announced() {
    let mut report = report();
    report["path"].as_array_mut().unwrap().remove(0);
    let page = render(report, incident().status, "/incidents/shop/web").await;
    page.assert_contains("Outside your namespaces");
}

#[tokio::test]
async fn post_mortem_keeps_path_without_present_tense() {
    let ended = status(
        Stage::Resolved,
        "2026-09-23T11:48:00Z",
        Some(("2026-09-23T11:50:00Z", 120)),
    );
    let page = render(report(), ended, "/postmortems/shop/web").await;
    page.assert_contains("<h2>Affected callers</h2>");
    page.assert_lacks(">No pod is ready.<");
}

#[tokio::test]
async fn post_mortem_draws_deleted_incident() {
    let incident = filled::<IncidentItem>(json!({"cause": "Crash"}));
    let picture = json!({"incident": incident, "diagnosis": report(), "fixTimes": []});
    let post_mortem = filled::<PostMortemItem>(json!({"issueRef": "web", "picture": picture}));
    let api = MockApi::signed_in()
        .with_error("/incidents/web", 404, "not found")
        .with("/postmortems/web", &single("/postmortems", &post_mortem));
    api.render("/postmortems/shop/web")
        .await
        .assert_contains("<h2>Affected callers</h2>");
}
