//! The table of the workloads of a shared incident.

use super::*;
use opsdeck_api::{
    approval::{DiffLine, LineChange},
    fix::{FixApproval, FixOperation, FixState},
    member::{IncidentMember, IncidentMembers, SharedExtent},
};

/// The default of the API.
const PAGE_SIZE: usize = 20;
const CHECKBOX: &str = r#"name="approvals""#;

fn member(number: usize) -> IncidentMember {
    let line = |change, tag: &str| DiffLine {
        change,
        text: format!("  image: registry.example/logship:{tag}"),
    };
    let fix = Fix {
        name: format!("plan-{number}"),
        namespace: "shop".into(),
        state: FixState::WaitingForApproval,
        title: format!("Roll back web-{number} to 1.9"),
        operations: vec![FixOperation {
            diff: vec![line(LineChange::Removed, "2.0"), line(LineChange::Added, "1.9")],
            ..FixOperation::default()
        }],
        approval: Some(FixApproval {
            name: format!("approval-{number}"),
            plan_hash: format!("hash{number}"),
            required_approvers: 1,
            ..FixApproval::default()
        }),
        ..Fix::default()
    };
    IncidentMember {
        resource: ResourceRef::new("Deployment", "shop", &format!("web-{number}")),
        owner: Some("storefront".into()),
        since: "2026-09-23T11:48:00Z".into(),
        fix: Some(fix),
        ..IncidentMember::default()
    }
}

/// `items` are the first page of `total` workloads.
async fn render(api: MockApi, items: Vec<IncidentMember>, total: usize) -> RenderedPage {
    let item = IncidentItem {
        name: "logship".into(),
        cause: "SharedChange".into(),
        description: format!("logship 2.0 broke {total} workloads").into(),
        resource: ResourceRef::new(ResourceRef::SHARED_CHANGE, "", "logship"),
        shared: Some(SharedExtent {
            count: total,
            ..SharedExtent::default()
        }),
        ..incident()
    };
    let down = total - items.iter().filter(|it| it.recovered_at.is_some()).count();
    let members = IncidentMembers {
        metadata: ListMeta {
            total_count: total as u64,
            page: 1,
            page_size: PAGE_SIZE as u64,
        },
        items,
        down,
        waiting: down,
        owners: 1,
    };
    let api = api
        .with("/incidents/logship", &json!({"spec": item}))
        .with("/incidents/logship/members", &json!({"spec": members}));
    api.render("/incidents/shop/logship").await
}

#[tokio::test]
async fn row_has_team_state_and_fix() {
    let recovered = IncidentMember {
        recovered_at: Some("2026-09-23T11:58:00Z".into()),
        fix: None,
        ..member(2)
    };
    let page = render(MockApi::signed_in(), vec![member(1), recovered], 2).await;
    page.assert_sequence(&[
        "2 affected: 1 still down, 1 recovered",
        r#"value="shop/approval-1/hash1" checked"#,
        ">shop/web-1<",
        ">storefront<",
        "</svg>Down</span>",
        "Roll back web-1 to 1.9",
        "<del>2.0</del> → <ins>1.9</ins>",
        ">shop/web-2<",
        "</svg>Recovered</span>",
        "Approve selected",
    ]);
    assert_eq!(page.text().matches(CHECKBOX).count(), 1);
}

#[tokio::test]
async fn failed_fix_has_reason_and_next_step() {
    let mut failed = member(1);
    let fix = failed.fix.as_mut().unwrap();
    fix.state = FixState::Failed;
    fix.ended_at = Some("2026-09-23T11:58:00Z".into());
    fix.message = "The new pods crash too.".into();
    let page = render(MockApi::signed_in(), vec![failed.clone()], 1).await;
    page.assert_sequence(&["The new pods crash too.", "Open the workload to try another fix."]);

    failed.recovered_at = Some("2026-09-23T11:59:00Z".into());
    let page = render(MockApi::signed_in(), vec![failed], 1).await;
    page.assert_lacks("Open the workload to try another fix.");
}

#[tokio::test]
async fn risky_fix_is_folded_and_unticked() {
    let mut risky = member(1);
    risky.fix.as_mut().unwrap().risk = "high".into();
    let page = render(MockApi::signed_in(), vec![risky], 1).await;
    page.assert_sequence(&["Read the diff first", "<ins>", r#"value="shop/approval-1/hash1""#]);
    page.assert_lacks(r#"hash1" checked"#);
}

#[tokio::test]
async fn viewer_cannot_select_fixes() {
    let viewer = WhoAmI {
        role: "viewer".into(),
        grants: Grants::cluster_wide(Role::Viewer),
        ..WhoAmI::default()
    };
    let api = MockApi::default().with("/whoami", &Single::<_>::report("WhoAmI", viewer));
    let page = render(api, vec![member(1)], 1).await;
    page.assert_contains("Roll back web-1 to 1.9");
    page.assert_lacks(CHECKBOX);
    page.assert_lacks("Approve selected");
}

#[tokio::test]
async fn many_members_stay_below_200_kb() {
    let page = render(MockApi::signed_in(), (0..PAGE_SIZE).map(member).collect(), 200).await;
    page.assert_sequence(&[
        "Review 200 fixes",
        "200 down",
        "1 of 10",
        "/incidents/shop/logship?page=2",
    ]);
    assert_eq!(page.text().matches(CHECKBOX).count(), PAGE_SIZE);
    assert!(page.html.len() < 200_000, "{}", page.html.len());
}
