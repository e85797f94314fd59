//! Pages whose data is missing, incomplete or implausible.

use super::*;
use opsdeck_api::{Number, analytics::CostSummary};

#[tokio::test]
async fn analytics_page_shows_partial_data() {
    let cost = CostSummary {
        total_llm_cost: Number(1.5),
        incident_count: 3,
        cost_per_incident: Number(0.5),
        ..CostSummary::default()
    };
    let cost = Single::<_>::report("CostSummary", cost);
    let api = MockApi::signed_in().with("/analytics/cost", &cost).with_error(
        "/analytics/capacity",
        503,
        "Deployment objects are still being read",
    );
    let page = api.render("/analytics/reports").await;
    page.assert_contains("$1.50");
    page.assert_contains("$0.50");
    page.assert_contains("Could not show Capacity");
    page.assert_contains("Deployment objects are still being read");
}

#[tokio::test]
async fn api_error_is_shown_on_page() {
    let api = MockApi::signed_in().with_error("/incidents", 503, "the catalog is not ready");
    let page = api.render("/incidents").await;
    assert_eq!(page.status, StatusCode::BAD_GATEWAY);
    page.assert_contains("Could not show the incidents: ");
    page.assert_contains("the catalog is not ready");
    page.assert_contains("req-1");
    page.assert_contains("Overview");
}

#[tokio::test]
async fn missing_object_returns_404() {
    let api = MockApi::signed_in().with_error("/incidents/gone", 404, "issue not found: gone");
    let page = api.render("/incidents/shop/gone").await;
    assert_eq!(page.status, StatusCode::NOT_FOUND);
    page.assert_contains("Could not show this incident");
}

#[tokio::test]
async fn failed_map_leaves_the_incidents() {
    let api = MockApi::signed_in()
        .with("/incidents", &list("IncidentList", 5, vec![incident()]))
        .with_error("/overview", 503, "the catalog is not ready");
    let page = api.render("/").await;
    for text in ["Could not show the workloads", "OOM kill on web", ">4 more<"] {
        page.assert_contains(text);
    }
}

#[tokio::test]
async fn remaining_pending_requests_are_linked() {
    let api = MockApi::signed_in().with("/approvals", &list("ApprovalRequestList", 130, vec![approval()]));
    let page = api.render("/approvals").await;
    page.assert_contains("1–1 of 130");
    page.assert_contains(r#"href="/approvals?page=2""#);
}

#[tokio::test]
async fn ready_count_includes_all_instances() {
    let instances = |total| list::<Value>("InstanceList", total, Vec::new());
    let api = MockApi::signed_in()
        .with("/instances", &instances(250))
        .with("/instances?usable=true&pageSize=1", &instances(180));
    let page = api.render("/instances").await;
    page.assert_contains("180 of 250 Instances are ready. It is unknown which Instance drives AIOps.");
}

async fn render_incident(item: IncidentItem) -> RenderedPage {
    let response = Single::new("Incident", item, Default::default());
    let api = MockApi::signed_in().with("/incidents/web-oom-kill-1", &response);
    api.render("/incidents/shop/web-oom-kill-1").await
}

#[tokio::test]
async fn incident_number_needs_exact_label() {
    let labels = [("example.com/inc-id", "X-1"), ("platform.chatcli.io/inc-id", "INC-7")];
    let labels = labels.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let item = IncidentItem {
        labels: labels.into(),
        ..incident()
    };
    let page = render_incident(item).await;
    page.assert_contains(">INC-7-shop</span>");
    page.assert_lacks(">X-1");
}

#[tokio::test]
async fn age_of_future_object_is_unknown() {
    let item = IncidentItem {
        status: status(Stage::Broken, "2026-09-23T13:00:00Z", None),
        ..incident()
    };
    let api = MockApi::signed_in().with("/incidents", &list("IncidentList", 1, vec![item]));
    let page = api.render("/incidents").await;
    page.assert_contains("2026-09-23 13:00:00 UTC is in the future. Check the clocks of the cluster.");
    page.assert_lacks("0 s</time>");
}

#[tokio::test]
async fn resolution_before_detection_has_no_duration() {
    let item = IncidentItem {
        state: "Resolved".into(),
        detected_at: Some("2026-09-23T11:30:00Z".into()),
        resolved_at: Some("2026-09-23T11:00:00Z".into()),
        status: status(
            Stage::Resolved,
            "2026-09-23T11:30:00Z",
            Some(("2026-09-23T11:30:00Z", 0)),
        ),
        ..incident()
    };
    let page = render_incident(item).await;
    page.assert_contains("Deployment web in shop has recovered.");
    page.assert_lacks("Duration");
}
