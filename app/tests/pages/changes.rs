//! The list of changes, and the revisions of a workload.

use super::*;
use opsdeck_api::{change::ChangeCoverage, workload::objects::WorkloadRevision};

#[tokio::test]
async fn empty_changes_offer_only_wider_views() {
    const OFFER: &str = "Show all changes of the last 7 days";
    let mut empty = json!(list::<Value>("ChangeList", 0, Vec::new()));
    empty["coverage"] = json!(ChangeCoverage::default());
    let api = MockApi::signed_in().with("/changes", &empty);
    for query in ["", "?since=24h", "?since=7d&owner=shop", "?since=7d&page=2"] {
        let page = api.clone().render(&format!("/changes{query}")).await;
        page.assert_contains(OFFER);
    }
    for query in ["?since=7d", "?since=7d&owner=&pageSize=10&page=1"] {
        let page = api.clone().render(&format!("/changes{query}")).await;
        page.assert_contains("Opsdeck keeps changes for 7 days.");
        page.assert_lacks(OFFER);
    }
}

#[tokio::test]
async fn dropped_changes_are_announced() {
    let mut changes = json!(list::<Value>("ChangeList", 0, Vec::new()));
    changes["coverage"] = json!(ChangeCoverage {
        recording: true,
        dropped_until: Some("2026-09-23T11:30:00Z".into()),
        ..ChangeCoverage::default()
    });
    let page = MockApi::signed_in().with("/changes", &changes).render("/changes").await;
    page.assert_contains("so some up to 2026-09-23 11:30:00 UTC may be missing.");
}

#[tokio::test]
async fn revision_shortens_images() {
    let revision = WorkloadRevision {
        images: vec![
            format!(
                "registry.example.com/shop/web:2@sha256:{}",
                "0123456789abcdef".repeat(4)
            ),
            "localhost:5000/proxy:1".into(),
        ],
        ..WorkloadRevision::default()
    };
    let api = MockApi::signed_in()
        .with_error("/workloads/web", 404, "not found")
        .with("/incidents", &list::<Value>("IncidentList", 0, Vec::new()))
        .with("/workloads/web/revisions", &json!({"spec": {"revisions": [revision]}}));
    let page = api.render("/workloads/shop/web?kind=Deployment&tab=revisions").await;
    page.assert_contains("<b>web:2@0123456789ab…, proxy:1</b>");
}
