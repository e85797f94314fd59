//! Diffs, charts and graphs.

use super::*;
use opsdeck_api::{
    Number,
    analytics::{MeanPoint, RemediationStat, Review},
    approval::{ApprovalDiff, DiffLine, LineChange},
    incident::StatePeriod,
    postmortem::AffectedResource,
};

#[tokio::test]
async fn approval_page_shows_diff() {
    let line = |change, text: &str| DiffLine {
        change,
        text: text.into(),
    };
    let diff = ApprovalDiff {
        workload: Some(incident().resource),
        lines: vec![
            line(LineChange::Unchanged, "containers:"),
            line(LineChange::Removed, "  image: <b>web:1</b>"),
            line(LineChange::Added, "  image: web:2"),
        ],
        availability: Some("At least 6 of 9 replicas stay available.".into()),
        undo: vec!["kubectl rollout undo deployment/web".into()],
        managed_by: Some("Argo CD, application web.".into()),
        ..ApprovalDiff::default()
    };
    let single = Single::new("ApprovalRequest", approval(), Default::default());
    let api = MockApi::signed_in().with("/approvals/approval-1", &single);
    let diff = Single::<_, ()>::report("ApprovalDiff", diff);
    let page = api.clone().with("/approvals/approval-1/diff", &diff);
    let page = page.render("/approvals/shop/approval-1").await;
    page.assert_contains("Deployment web in shop");
    page.assert_contains(
        "<del>-   image: <mark>&lt;b&gt;web:1&lt;/b&gt;</mark></del><ins>+   image: <mark>web:2</mark></ins>",
    );
    page.assert_contains("At least 6 of 9 replicas stay available.");
    page.assert_contains("kubectl rollout undo deployment/web");
    page.assert_contains("Argo CD, application web.");

    let page = api.render("/approvals/shop/approval-1").await;
    page.assert_lacks("<h2>Changes</h2>");
    page.assert_contains("Approve as sre-mira");
}

#[tokio::test]
async fn rejection_requires_reason() {
    let single = Single::new("ApprovalRequest", approval(), Default::default());
    let api = MockApi::signed_in().with("/approvals/approval-1", &single);
    let page = api.render("/approvals/shop/approval-1").await;
    let text = page.text();
    let (_, form) = text.split_once("/reject?").unwrap();
    let (_, input) = form.split_once(r#"name="reason""#).unwrap();
    assert!(input.split('>').next().unwrap().contains("required"), "{input}");
}

#[tokio::test]
async fn slo_page_shows_error_budget_over_time() {
    let slo = json!({"name": "slo-1", "state": "AtRisk", "errorBudgetRemaining": 93.5, "budgetHistory": [
        {"hours": 72, "burnRate": 0.6, "remaining": 100}, {"hours": 1, "burnRate": 46.7, "remaining": 98}]});
    let api = MockApi::signed_in().with("/slos/slo-1", &single("/slos", &filled::<SloItem>(slo)));
    let page = api.render("/slos/shop/slo-1").await;
    page.assert_contains(r#"<polyline points="0,0 986,20 1000,65">"#);
    page.assert_contains("Last 72 hours");
    page.assert_contains("46.7×");
}

#[tokio::test]
async fn incident_page_shows_earlier_states() {
    let period = |state: &str, from: &str, to: Option<&str>| StatePeriod {
        state: state.into(),
        severity: "high".into(),
        from: from.into(),
        to: to.map(str::to_owned),
    };
    let periods = vec![
        period("Detected", "2026-09-23T11:00:00Z", Some("2026-09-23T11:45:00Z")),
        period("Escalated", "2026-09-23T11:45:00Z", None),
    ];
    let api = MockApi::signed_in()
        .with(
            "/incidents/web-oom-kill-1",
            &Single::new("Incident", incident(), Default::default()),
        )
        .with(
            "/incidents/web-oom-kill-1/history",
            &List::whole("IncidentHistory", periods),
        );
    let page = api.render("/incidents/shop/web-oom-kill-1").await;
    page.assert_contains("Severity and state");
    page.assert_contains("45 min");
    page.assert_contains("share bad");
    page.assert_contains(r#"x="750""#);
}

#[tokio::test]
async fn post_mortem_shows_how_problem_spread() {
    let post_mortem = PostMortemItem {
        name: "pm-1".into(),
        namespace: "shop".into(),
        cascade_chain: vec!["The cache is empty".into(), "The database is overloaded".into()],
        blast_radius: vec![AffectedResource {
            resource: incident().resource,
            impact: "Slow responses".into(),
            severity: "high".into(),
        }],
        ..PostMortemItem::default()
    };
    let api = MockApi::signed_in().with("/postmortems/pm-1", &single("/postmortems", &json!(post_mortem)));
    let page = api.render("/postmortems/shop/pm-1").await;
    page.assert_contains("<li>The cache is empty</li><li>The database is overloaded</li>");
    page.assert_contains("Slow responses");
}

#[tokio::test]
async fn analytics_compares_periods_and_folds_lists() {
    let period = |incidents, night| {
        let figures = json!({"incidents": incidents, "pages": night, "pagesAtNight": night, "dismissed": 0});
        json!({"figures": figures, "unknownCauses": 0, "dates": []})
    };
    let noisy = |night| json!({"resource": incident().resource, "incidents": 1, "pages": night, "pagesAtNight": night});
    let render = async |periods: Vec<Value>| {
        let deploys = json!([{"owner": "<b>shop</b>", "total": 8, "failed": 2}]);
        let noisiest = [7, 1, 1, 1, 1, 1].map(noisy);
        let review = filled::<Review>(json!({"days": 7, "periods": periods, "noisiest": noisiest, "deploys": deploys}));
        let api = MockApi::signed_in().with("/analytics/review", &Single::<_>::report("Review", review));
        api.render("/analytics").await
    };
    let page = render(vec![period(21, 12), period(28, 4)]).await;
    for text in [
        "Fewer incidents than in the 7 days before, but <strong>more pages at night</strong>, mostly from web.",
        "↓ 25",
        "↑ 3×",
        "<summary>2 more</summary>",
        "&lt;b&gt;shop&lt;/b&gt;",
        "2 of 8 deploys",
    ] {
        page.assert_contains(text);
    }
    let first_week = render(vec![period(21, 12)]).await;
    first_week.assert_lacks("days before");
    first_week.assert_lacks("Oldest first");
}

#[tokio::test]
async fn analytics_page_shows_weeks_and_runbooks() {
    let day = MeanPoint {
        date: "2026-09-23".into(),
        value: Number(1800.0),
        count: 2,
    };
    let runbook = RemediationStat {
        action: "oom-raise-memory".into(),
        total: 4,
        successful: 3,
        failed: 1,
        success_rate: Number(0.75),
        ..RemediationStat::default()
    };
    let api = MockApi::signed_in()
        .with("/analytics/mttr", &List::whole("MTTRMetrics", vec![day]))
        .with("/analytics/runbooks", &List::whole("RunbookStats", vec![runbook]));
    let page = api.render("/analytics/reports").await;
    page.assert_contains("Week of 21 Sep: 30 min, 2 incidents");
    page.assert_contains("/runbooks?q=oom-raise-memory");
    page.assert_contains("75");
}
