//! The card with the fix of an incident, the settings, and the navigation.

use super::*;
use opsdeck_api::{
    approval::{DiffLine, LineChange},
    controller::ControllerReport,
    diagnosis::{IncidentDiagnosis, SuggestedFix},
    fix::{Fix, FixApproval, FixOperation, FixSettings, FixState, GitOps, IncidentFixes},
    remark::{EffectKind, FixEffect, FixRemark, ModelRemark, RemarkKind, Stance},
    remediation::RemediationItem,
};

const APPROVE: &str = r#"value="/approvals/approval-1/approve?namespace=shop""#;
const UNDO: &str = r#"value="/remediations/plan-1/undo?namespace=shop""#;
const PULL_REQUEST: &str = r#"value="/remediations/plan-1/pull-request?namespace=shop""#;

fn fix(state: FixState) -> Fix {
    let line = DiffLine {
        change: LineChange::Added,
        text: "image: <web>:1".into(),
    };
    Fix {
        name: "plan-1".into(),
        namespace: "shop".into(),
        state,
        title: "Roll back web to revision 4".into(),
        operations: vec![FixOperation {
            diff: vec![line],
            ..FixOperation::default()
        }],
        commands: vec!["kubectl rollout undo deployment/web".into()],
        approval: Some(FixApproval {
            name: "approval-1".into(),
            plan_hash: "9f3c21".into(),
            required_approvers: 2,
            approved_by: vec!["ana".into()],
            ..FixApproval::default()
        }),
        can_undo: state == FixState::Fixed,
        ..Fix::default()
    }
}

async fn card(items: Vec<Fix>, notice: Option<&str>) -> RenderedPage {
    let fixes = IncidentFixes {
        items,
        notice: notice.map(str::to_owned),
        accepts_proposals: notice.is_none(),
        ..IncidentFixes::default()
    };
    let diagnosis = IncidentDiagnosis {
        cause: "The container is out of memory.".into(),
        link: Some("https://wiki.example.com/memory".into()),
        fix: Some(SuggestedFix {
            text: "Read the log.".into(),
            command: Some("kubectl logs web".into()),
            read_only: true,
            opens_editor: false,
            unverified: false,
        }),
        ..IncidentDiagnosis::default()
    };
    let path = "/incidents/web-oom-kill-1";
    let api = MockApi::signed_in()
        .with(path, &Single::new("Incident", incident(), Default::default()))
        .with(
            &format!("{path}/diagnosis"),
            &Single::<_>::report("IncidentDiagnosis", diagnosis),
        )
        .with(&format!("{path}/fixes"), &Single::<_>::report("IncidentFixes", fixes));
    api.render("/incidents/shop/web-oom-kill-1").await
}

#[tokio::test]
async fn link_of_rule_stays_beside_proposal() {
    let page = card(vec![fix(FixState::WaitingForApproval)], None).await;
    page.assert_contains("href=\"https://wiki.example.com/memory\"");
}

#[tokio::test]
async fn sign_in_rule_hides_approve_from_keys() {
    let mut fix = fix(FixState::WaitingForApproval);
    fix.approval.as_mut().unwrap().requires_sign_in = true;
    let page = card(vec![fix], None).await;
    page.assert_contains("Only signed-in people can approve.");
    page.assert_contains("/approval-1/reject?");
    page.assert_lacks(APPROVE);
}

#[tokio::test]
async fn every_state_shows_label_and_diff() {
    use FixState::*;
    for (state, label) in [
        (Preparing, "Preparing"),
        (Suggested, "Suggested"),
        (Refused, "Refused"),
        (WaitingForApproval, "Fix ready"),
        (Approved, "Approved"),
        (WaitingForMerge, "Waiting for merge"),
        (Applying, "Applying"),
        (Verifying, "Verifying"),
        (Fixed, "Fixed"),
        (Inconclusive, "Inconclusive"),
        (Undoing, "Undoing"),
        (Failed, "Failed"),
        (Undone, "Undone"),
        (Rejected, "Rejected"),
        (Expired, "Expired"),
        (Withdrawn, "Withdrawn"),
    ] {
        let page = card(vec![fix(state)], None).await;
        page.assert_contains(&format!("</svg>{label}</span>"));
        page.assert_contains("<ins>+ image: &lt;web&gt;:1</ins>");
        assert_eq!(page.text().contains(APPROVE), state == WaitingForApproval, "{state:?}");
        assert_eq!(page.text().contains(UNDO), state == Fixed, "{state:?}");
    }
}

#[tokio::test]
async fn later_fix_leaves_containment_in_view() {
    let containment = Fix {
        contained: true,
        can_undo: true,
        ..fix(FixState::Inconclusive)
    };
    let fixes = IncidentFixes {
        items: vec![fix(FixState::Refused), containment],
        ..IncidentFixes::default()
    };
    for (state, is_stopped) in [("Contained", true), ("Detected", false)] {
        let (path, mut incident) = ("/incidents/web-oom-kill-1", incident());
        incident.state = state.into();
        let api = MockApi::signed_in()
            .with(path, &Single::new("Incident", incident, Default::default()))
            .with(
                &format!("{path}/fixes"),
                &Single::<_>::report("IncidentFixes", fixes.clone()),
            );
        let page = api.render("/incidents/shop/web-oom-kill-1").await;
        page.assert_contains(UNDO);
        assert_eq!(page.text().contains("is still stopped"), is_stopped);
        assert_eq!(page.text().contains("Other fixes (1)"), !is_stopped);
    }
}

#[tokio::test]
async fn list_names_a_containment() {
    for (state, label) in [("Completed", "Contained"), ("Failed", "Inconclusive")] {
        let stop = json!([{"type": "ScaleDeployment", "params": {"replicas": "0", "containment": "true"}}]);
        let plan = RemediationItem {
            state: state.into(),
            fix_state: Some(FixState::Inconclusive),
            started_at: Some("2026-09-23T12:00:00Z".into()),
            actions: serde_json::from_value(stop).unwrap(),
            ..RemediationItem::default()
        };
        let api = MockApi::signed_in().with("/remediations", &list("RemediationList", 1, vec![plan]));
        let page = api.render("/remediations").await;
        page.assert_contains(&format!("</svg>{label}</span>"));
    }
}

#[tokio::test]
async fn vote_carries_hash_of_shown_diff() {
    let page = card(vec![fix(FixState::WaitingForApproval)], None).await;
    page.assert_contains(r#"name="planHash" value="9f3c21""#);
    page.assert_contains("1 of 2 approvals</a>: ana");
    page.assert_lacks("<p>Read the log.</p>");
}

#[tokio::test]
async fn refused_voter_sees_the_reason() {
    let mut own = fix(FixState::WaitingForApproval);
    own.approval.as_mut().unwrap().vote_refusal = Some("Nobody approves their own proposal.".into());
    let page = card(vec![own], None).await;
    page.assert_contains("Nobody approves their own proposal.");
    page.assert_lacks(APPROVE);
}

#[tokio::test]
async fn approval_page_names_agent_and_refusal() {
    let mut request = approval();
    request.plan = Some("plan-1".into());
    request
        .labels
        .insert("app.kubernetes.io/managed-by".into(), "opsdeck".into());
    let mut fix = json!(fix(FixState::WaitingForApproval));
    fix["suggestedBy"] = "agent".into();
    fix["approval"]["voteRefusal"] = "Use another key.".into();
    let api = MockApi::signed_in()
        .with("/approvals/approval-1", &json!({"spec": request}))
        .with("/remediations/plan-1/fix", &json!({"spec": fix}));
    let page = api.render("/approvals/shop/approval-1").await;
    for text in ["An agent proposed this fix", "Use another key.", "/approval-1/reject?"] {
        page.assert_contains(text);
    }
    page.assert_lacks(APPROVE);
}

#[tokio::test]
async fn waiting_fix_precedes_newer_refused_one() {
    let page = card(vec![fix(FixState::Refused), fix(FixState::WaitingForApproval)], None).await;
    let text = page.text();
    assert!(text.find(APPROVE).unwrap() < text.find("Other fixes (1)").unwrap());
}

#[tokio::test]
async fn managed_object_prefers_pull_request_or_patch() {
    let managed = |refusal: Option<&str>| Fix {
        gitops: Some(GitOps {
            tool: "Argo CD".into(),
            warning: "Argo CD reverts a direct change.".into(),
            can_open_pull_request: refusal.is_none(),
            pull_request_refusal: refusal.map(str::to_owned),
            ..GitOps::default()
        }),
        ..fix(FixState::WaitingForApproval)
    };
    let page = card(vec![managed(None)], None).await;
    for text in [PULL_REQUEST, "Approve direct fix", "Argo CD reverts a direct change."] {
        page.assert_contains(text);
    }
    page.assert_lacks("Download patch");

    let page = card(vec![managed(Some("No repository is registered."))], None).await;
    page.assert_contains(r#"href="/api/v1/remediations/plan-1/patch?namespace=shop""#);
    page.assert_contains("No repository is registered.");
    page.assert_lacks(PULL_REQUEST);
}

#[tokio::test]
async fn without_rights_card_shows_command() {
    let page = card(vec![fix(FixState::Suggested)], Some("Set permissions.remediation.")).await;
    page.assert_contains("<code>kubectl rollout undo deployment/web</code>");
    page.assert_contains("Set permissions.remediation.");
    page.assert_lacks("Propose another fix");
}

#[tokio::test]
async fn without_proposal_card_shows_advice() {
    let page = card(Vec::new(), None).await;
    for text in [
        "<p>Read the log.</p>",
        ">Inspect<",
        "<code>kubectl logs web</code>",
        "Propose a fix",
    ] {
        page.assert_contains(text);
    }
}

#[tokio::test]
async fn plan_without_operator_promises_no_run() {
    let api = MockApi::signed_in()
        .with(
            "/approvals/approval-1",
            &Single::new("ApprovalRequest", approval(), Default::default()),
        )
        .with(
            "/controllers",
            &Single::<_>::report("Controllers", ControllerReport::default()),
        );
    let page = api.render("/approvals/shop/approval-1").await;
    page.assert_contains("Only the ChatCLI operator runs this fix, and it is not running.");
    page.assert_lacks("runs immediately");
}

#[tokio::test]
async fn navigation_hides_kinds_without_objects() {
    let server = ServerInfo {
        kinds_in_use: vec!["IncidentSLA".into()],
        ..ServerInfo::default()
    };
    let page = MockApi::with_server(server).render("/approvals").await;
    for shown in ["/analytics", "/audit", "/settings", "/policies", "/remediations"] {
        page.assert_contains(&format!(r#"<li><a href="{shown}""#));
    }
    page.assert_contains(r#"<li hidden><a href="/instances""#);
}

#[tokio::test]
async fn settings_promise_only_what_runs() {
    let render = async |notice: Option<&str>| {
        let settings = FixSettings {
            rights: "none".into(),
            notice: notice.map(Into::into),
            ..FixSettings::default()
        };
        let api = MockApi::signed_in().with("/fix-settings", &Single::<_>::report("FixSettings", settings));
        api.render("/settings").await
    };
    let page = render(None).await;
    page.assert_contains("helm upgrade blue deploy/chart -n tools --reset-then-reuse-values");
    page.assert_contains("kubectl -n tools exec deployment/blue-opsdeck -- /opsdeck keys add");
    page.assert_contains("--set permissions.remediation=workloads");
    page.assert_lacks("A fix runs after its approval.");

    let page = render(Some("No cluster is watched. Use `opsdeck fix`.")).await;
    page.assert_contains("<code>opsdeck fix</code>");
    page.assert_lacks("permissions.remediation");
    page.assert_lacks("Freeze fixes");
}

#[tokio::test]
async fn only_reversible_fix_promises_undo() {
    for reversible in [true, false] {
        let page = card(
            vec![Fix {
                reversible,
                ..fix(FixState::WaitingForApproval)
            }],
            None,
        )
        .await;
        assert_eq!(page.text().contains("If the fix fails, Opsdeck undoes it."), reversible);
    }
}

#[tokio::test]
async fn reported_repair_replaces_withdrawn_fix() {
    let fixes = filled::<IncidentFixes>(json!({"items": [fix(FixState::Withdrawn)]}));
    let event = json!({"name": "a", "namespace": "shop", "creationTimestamp": "", "eventType": "remediation_reported",
        "note": "Rolled back."});
    let api = MockApi::signed_in()
        .with("/incidents/web-oom-kill-1", &json!({"spec": incident()}))
        .with("/incidents/web-oom-kill-1/fixes", &json!({"spec": fixes}))
        .with("/audit", &list("Any", 1, vec![event]));
    let page = api.render("/incidents/shop/web-oom-kill-1").await;
    page.assert_contains(r#"<p class="message">Rolled back."#);
    page.assert_contains("Other fixes (1)");
}

#[tokio::test]
async fn remarks_and_effects_are_shown_as_text() {
    let mut fix = fix(FixState::WaitingForApproval);
    card(vec![fix.clone()], None).await.assert_lacks("Read first");
    fix.remarks.push(FixRemark {
        kind: RemarkKind::Note,
        source: "Annotation note".into(),
        time: None,
        quote: "<b>戻さないで".into(),
        object: None,
        withheld: false,
        model: None,
    });
    fix.more_remarks = 2;
    fix.effects.push(FixEffect {
        kind: EffectKind::DataLoss,
        text: "deletes spool".into(),
    });
    let page = card(vec![fix], None).await;
    for text in [
        "Read first",
        "&lt;b&gt;戻さないで",
        "and 2 more",
        "<strong>deletes spool",
    ] {
        page.assert_contains(text);
    }
}

#[tokio::test]
async fn withheld_objection_links_to_its_run() {
    let mut fix = fix(FixState::WaitingForApproval);
    fix.remarks.push(FixRemark {
        kind: RemarkKind::Model,
        source: "A model (large) advises against this fix".into(),
        time: None,
        quote: String::new(),
        object: None,
        withheld: true,
        model: Some(ModelRemark {
            stance: Stance::Opposes,
            run: "one".into(),
            path: "/incidents/shop/slow/investigations?run=one".into(),
        }),
    });
    let page = card(vec![fix], None).await;
    page.assert_contains("advises against this fix");
    page.assert_contains("Show the steps");
}
