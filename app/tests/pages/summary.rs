//! The summary of an incident that the ChatCLI operator works on.

use super::*;

/// `members` replace those of the incident. `plans` are the states of its attempts.
async fn render(mut members: Value, plans: &[&str], approval: Option<ApprovalItem>) -> RenderedPage {
    members["resource"] = json!(incident().resource);
    let (mut api, mut items) = (MockApi::signed_in(), Vec::new());
    for (state, attempt) in plans.iter().zip(1..) {
        let action = filled::<Action>(json!({"type": "RollbackDeployment"}));
        let plan = json!({"name": format!("plan-{attempt}"), "attempt": attempt, "state": state, "actions": [action]});
        let plan = filled::<RemediationDetail>(plan);
        api = api.with(
            &format!("/remediations/plan-{attempt}"),
            &single("/remediations", &plan),
        );
        items.push(plan);
    }
    api.with("/incidents/web", &json!({"spec": filled::<IncidentItem>(members)}))
        .with("/remediations", &List::whole("RemediationList", items))
        .with("/approvals", &List::whole("ApprovalList", Vec::from_iter(approval)))
        .render("/incidents/shop/web")
        .await
}

#[tokio::test]
async fn approval_decides_next_step() {
    for (missing, expired, step) in [
        (1, false, ": 1 approval missing."),
        (0, false, "waiting for the change window."),
        (1, true, "Investigate manually"),
    ] {
        let request = ApprovalItem {
            missing,
            expired,
            ..approval()
        };
        let page = render(json!({"state": "Escalated"}), &["WaitingApproval"], Some(request)).await;
        page.assert_contains("Fix 1: roll back web. Waiting for approval.");
        page.assert_contains(step);
    }
}

#[tokio::test]
async fn contained_incident_shows_required_action() {
    let contained = json!({"state": "Contained", "requiredAction": "Deploy a fixed build."});
    let page = render(contained, &["Failed", "Completed"], None).await;
    page.assert_contains("Fix 2 of 2 succeeded: roll back web.");
    page.assert_contains("<p>Deploy a fixed build.</p>");
}

#[tokio::test]
async fn only_recovery_is_called_recovered() {
    let superseded = opsdeck_api::incident::IncidentEnding::Superseded;
    for (mut members, text) in [
        (json!({}), "Deployment web in shop has recovered."),
        (json!({"resolvedBy": "mira"}), "Resolved by mira."),
        (
            json!({"ending": superseded}),
            "Moved to another incident, while Deployment web in shop was still affected.",
        ),
    ] {
        members["status"] = json!(status(Stage::Resolved, "2026-09-23T11:48:00Z", None));
        render(members, &[], None).await.assert_contains(text);
    }
}
