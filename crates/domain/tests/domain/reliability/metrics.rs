use super::{escalation, sla};
use opsdeck_api::incident::CommentKind;
use opsdeck_domain::{
    incidents::people::triage::Triage,
    views::metrics::{self, Sample},
};
use opsdeck_resources::{ActionType, ApprovalState, PlanState};
use opsdeck_testkit::fixtures::{action, at, noon, plan, request};
use serde_json::json;

fn lines(samples: &[Sample]) -> Vec<String> {
    let line = |sample: &Sample| format!("{}({}) {}", sample.metric.name, sample.labels.join(","), sample.value);
    samples.iter().map(line).collect()
}

#[test]
fn each_event_of_an_incident_counts_once() {
    let mut world = sla::world(json!({}));
    world.policies.escalations = escalation::world().policies.escalations;
    world.patch(json!({"status": {"state": "Detected", "detectedAt": noon()}}));
    world.act(25, Triage::Acknowledge);
    world.act(26, Triage::Unacknowledge);
    world.act(30, Triage::Resolve(String::new()));
    world.act(40, Triage::Comment("done".into(), CommentKind::Note));
    assert_eq!(
        lines(&world.samples),
        [
            "issues(critical,Detected) 1",
            "escalation_level_reached(night,on-call) 1",
            "escalation_level_reached(night,team) 1",
            "sla_violations(critical,response) 1",
            "sla_response_time_seconds(critical) 1500",
            "issues(critical,Resolved) 1",
            "issue_resolution_duration_seconds() 1800",
            "sla_resolution_time_seconds(critical) 1800",
        ]
    );
}

#[test]
fn only_plans_that_have_run_count() {
    let ended = |state| {
        plan().state(state).with(|plan| {
            plan.spec.actions = vec![
                action(ActionType::RollbackDeployment, &[]),
                action("Invented".into(), &[]),
            ];
            let status = plan.status.get_or_insert_default();
            (status.started_at, status.completed_at) = (Some(noon()), Some(at("2026-09-23T12:01:30Z")));
        })
    };
    let (running, completed) = (plan().state(PlanState::Verifying), ended(PlanState::Completed));
    assert_eq!(
        lines(&metrics::of_plan(Some(&running), &completed)),
        [
            "remediations(RollbackDeployment,success) 1",
            "remediations(other,success) 1",
            "remediation_duration_seconds() 90",
        ]
    );
    assert!(metrics::of_plan(Some(&completed), &ended(PlanState::RolledBack)).is_empty());
    assert!(metrics::of_plan(None, &plan().state(PlanState::Failed)).is_empty());
}

#[test]
fn decided_request_counts_once() {
    let approved = request().required_approvers(2).state(ApprovalState::Approved);
    let approved = approved.with(|request| {
        request.status.get_or_insert_default().approved_at = Some("2026-09-23T12:05:00Z".into());
    });
    assert_eq!(
        lines(&metrics::of_request(Some(&request()), &approved)),
        ["approvals(quorum,approved) 1", "approval_duration_seconds(quorum) 300"]
    );
    assert!(metrics::of_request(Some(&approved), &approved).is_empty());
}
