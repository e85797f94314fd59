//! The page for a team screen.

use super::*;
use opsdeck_api::remark::{FixRemark, RemarkKind};

pub(super) async fn render(api: MockApi) -> RenderedPage {
    let (api, context) = api.into_context().await;
    let html = opsdeck_app::wallboard(
        &api,
        &context,
        &Assets("pkg-0".into()),
        opsdeck_app::Language::English,
        "nonce",
    )
    .await;
    RenderedPage {
        status: StatusCode::OK,
        html,
    }
}

#[tokio::test]
async fn wallboard_shows_urgent_work_as_text() {
    let mut incident = incident();
    incident.resource.name = "<b>web</b>".into();
    let api = MockApi::signed_in()
        .with("/incidents", &list("IncidentList", 3, vec![incident]))
        .with("/approvals", &list("ApprovalRequestList", 2, vec![approval()]));
    let page = render(api).await;
    page.assert_contains("<b>3</b> Critical");
    page.assert_contains("OOM kill on &lt;b&gt;web&lt;/b&gt;");
    page.assert_contains("<span>12 min</span>");
    page.assert_contains("<b>2</b> To approve");
    page.assert_contains("Change resources of web");
    page.assert_contains("<span>4 min left</span>");
    page.assert_contains("12:00:00 UTC");
    assert!(page.html.contains("Wallboard · Opsdeck</title>"));
}

#[tokio::test]
async fn wallboard_marks_data_of_unreachable_cluster() {
    let server = ServerInfo {
        data_as_of: Some("2026-09-23T11:48:00Z".into()),
        ..ServerInfo::default()
    };
    let page = render(MockApi::with_server(server)).await;
    page.assert_contains(r#"<body class="wallboard old">"#);
    page.assert_contains("Cluster not reachable.");
    page.assert_contains("11:48:00 UTC");
}

#[tokio::test]
async fn failed_count_on_wallboard_is_not_zero() {
    let api = MockApi::signed_in().with_error("/incidents", 503, "the catalog is not ready");
    let page = render(api).await;
    page.assert_contains("<b>?</b> Critical");
    page.assert_contains("Could not be loaded: the catalog is not ready.");
}

#[tokio::test]
async fn wallboard_and_approvals_mark_remarks() {
    let mut remarked = approval();
    remarked.remarks.push(FixRemark {
        kind: RemarkKind::Note,
        source: "Annotation note".into(),
        time: None,
        quote: "Do not roll back.".into(),
        object: None,
        withheld: false,
        model: None,
    });
    for (item, is_marked) in [(approval(), false), (remarked, true)] {
        let approvals = list("ApprovalRequestList", 1, vec![item]);
        let api = || MockApi::signed_in().with("/approvals", &approvals);
        let pages = [
            (render(api()).await, "Has remarks"),
            (api().render("/approvals").await, "Read first"),
        ];
        for (page, mark) in pages {
            assert_eq!(page.text().contains(mark), is_marked, "{}", page.html);
        }
    }
}
