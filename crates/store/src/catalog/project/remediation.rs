//! List item and details of remediation plans.

use super::{Context, Project, Projection};
use crate::catalog::row::Facts;
use opsdeck_api::{
    Action, Phrase,
    fix::FixState,
    remediation::{AgenticStep, EvidenceItem, RemediationDetail, RemediationItem},
};
use opsdeck_domain::{
    fixes::{self, FixRecord, signature, takeover, view, waiting::CHANGED_BY_OTHERS},
    incidents::{evidence::redaction, record::history::is_only_proposed},
    masking,
    storage::wire,
    views::analytics::PlanFacts,
};
use opsdeck_resources::{
    Issue, Typed as _, moment,
    remediation_plan::{RemediationPlan, RemediationPlanStatus},
    shared,
    vocabulary::PlanState,
};

pub fn remediation_item(plan: &RemediationPlan) -> RemediationItem {
    let (meta, spec) = (&plan.metadata, &plan.spec);
    let status = remediation_status(plan);
    let outline = fixes::outline(plan);
    let phrase = phrases(plan, outline.as_ref());
    RemediationItem {
        name: wire::name(meta),
        namespace: wire::namespace(meta),
        issue_ref: spec.issue_ref.name.clone(),
        issue_title: None,
        shared_issue: None,
        attempt: spec.attempt,
        strategy: phrase(&spec.strategy),
        state: status.state.to_string(),
        fix_state: outline.as_ref().map(|record| record.state()),
        title: outline.as_ref().map(|record| phrase(&record.title())),
        undoes: outline.and_then(|record| record.proposal.undoes),
        started_at: status.started_at.map(moment::format),
        completed_at: status.completed_at.map(moment::format),
        result: phrase(&status.result),
        agentic_mode: spec.agentic_mode,
        agentic_step_count: status.agentic_step_count,
        actions: spec.actions.iter().map(action).collect(),
        creation_timestamp: wire::created_or_zero(meta),
    }
}

/// Returns the item with the fields that only the response with one plan contains.
pub fn remediation_detail(plan: &RemediationPlan) -> RemediationDetail {
    let status = remediation_status(plan);
    let phrase = phrases(plan, fixes::outline(plan).as_ref());
    RemediationDetail {
        item: remediation_item(plan),
        safety_constraints: plan.spec.safety_constraints.iter().map(|text| phrase(text)).collect(),
        evidence: status
            .evidence
            .into_iter()
            .map(|evidence| EvidenceItem {
                kind: evidence.kind,
                data: phrase(&evidence.data),
                timestamp: wire::time_or_zero(evidence.timestamp),
            })
            .collect(),
        rollback_performed: status.rollback_performed,
        rollback_result: status.rollback_result,
        agentic_history: plan
            .spec
            .agentic_history
            .iter()
            .map(|step| AgenticStep {
                step_number: step.step_number,
                ai_message: step.ai_message.clone(),
                action: step.action.as_ref().map(action),
                observation: step.observation.clone(),
                timestamp: wire::time_or_zero(step.timestamp),
            })
            .collect(),
    }
}

/// Returns the stored status with masked annotations of snapshots.
pub fn remediation_status(plan: &RemediationPlan) -> RemediationPlanStatus {
    let mut status = plan.status.clone().unwrap_or_default();
    let before_steps = status
        .action_checkpoints
        .iter_mut()
        .map(|checkpoint| &mut checkpoint.snapshot_before);
    for snapshot in before_steps.chain([&mut status.preflight_snapshot]).flatten() {
        snapshot.annotations = masking::entries(&snapshot.annotations);
        snapshot.full_spec = masking::json_text(&snapshot.full_spec);
    }
    status
}

/// Converts an action and masks its parameters.
pub(super) fn action(action: &shared::Action) -> Action {
    Action {
        kind: action.action.to_string(),
        params: masking::params(action.action.as_str(), &action.params),
    }
}

/// Returns a function that gives each text of a plan its slots. Those of the ChatCLI operator are
/// quotes.
fn phrases(plan: &RemediationPlan, outline: Option<&FixRecord>) -> impl Fn(&str) -> Phrase + use<> {
    const ENDINGS: [&str; 3] = [takeover::WITHDRAWN, takeover::INTERRUPTED, CHANGED_BY_OTHERS];
    let mut own = outline.map(view::phrases);
    if let Some((own, constraint)) = own.as_mut().zip(signature::constraint_of(plan)) {
        own.add(constraint);
    }
    move |text| match &own {
        Some(own) => own.get(text),
        None if ENDINGS.contains(&text) => text.into(),
        None => Phrase::verbatim(text),
    }
}

impl Project for RemediationPlan {
    fn redacted(&self) -> Option<Self> {
        redaction::plan(self)
    }

    fn project(&self, context: &Context<'_>) -> Projection {
        let mut item = remediation_item(self);
        item.issue_title = context.issue_title(self, &item.issue_ref);
        let urgency = match self.status.as_ref().map(|status| &status.state) {
            Some(PlanState::WaitingApproval) => 0,
            Some(PlanState::Completed | PlanState::Failed | PlanState::RolledBack) => 2,
            _ => 1,
        };
        let incident = context.get::<Issue>(self.namespace(), &item.issue_ref);
        Projection::of(&item)
            .facts(Facts::Plan(PlanFacts::of(self, incident.map(|issue| &**issue)).into()))
            .text([
                &*item.issue_ref,
                &item.strategy,
                item.issue_title.as_deref().unwrap_or_default(),
                item.title.as_deref().unwrap_or_default(),
            ])
            .urgency(urgency)
            .flag("waiting", urgency == 0 && item.fix_state != Some(FixState::Approved))
            .flag("started", !is_only_proposed(self))
            .filter_value("stage", item.stage().unwrap_or_default())
            .filter_value("state", item.state)
            .filter_value("issue", item.issue_ref)
    }
}

#[cfg(test)]
mod tests {
    use super::{remediation_detail, remediation_item, remediation_status};
    use crate::json;
    use opsdeck_resources::{
        ActionType, PlanState,
        remediation_plan::{ActionCheckpoint, AgenticStep, PlanEvidence, ResourceSnapshot},
    };
    use opsdeck_testkit::fixtures::{action, noon, plan, texts};
    use serde_json::{Value, json};

    #[test]
    fn plan_without_status_has_empty_state() {
        let item = json!({
            "name": "checkout-oom-plan-1", "namespace": "shop", "issueRef": "checkout-oom", "attempt": 1, "strategy": "", "state": "",
            "agenticMode": false, "agenticStepCount": 0, "creationTimestamp": "2026-09-23T12:00:00Z",
        });
        assert_eq!(serde_json::to_value(remediation_item(&plan())).unwrap(), item);
        let mut detail = item;
        detail["rollbackPerformed"] = false.into();
        assert_eq!(serde_json::to_value(remediation_detail(&plan())).unwrap(), detail);
        assert_eq!(
            serde_json::to_value(remediation_status(&plan())).unwrap(),
            json!({"state": ""})
        );
    }

    #[test]
    fn detail_contains_masked_history() {
        let plan = plan().state(PlanState::RolledBack).with(|plan| {
            plan.spec.actions = vec![action(
                ActionType::RotateSecret,
                &[("secret", "tls"), ("key.pem", "PEM")],
            )];
            plan.spec.agentic_history = vec![AgenticStep {
                step_number: 1,
                ai_message: "look".into(),
                action: Some(action(ActionType::PatchConfig, &[("API_TOKEN", "t")])),
                timestamp: Some(noon()),
                ..AgenticStep::default()
            }];
            let status = plan.status.get_or_insert_default();
            status.evidence = vec![PlanEvidence {
                kind: "rollback".into(),
                data: "back".into(),
                timestamp: Some(noon()),
            }];
            status.rollback_performed = true;
        });
        let detail = serde_json::to_value(remediation_detail(&plan)).unwrap();
        assert_eq!(
            detail["actions"],
            json!([{"type": "RotateSecret", "params": {"secret": "tls", "key.pem": "***"}}])
        );
        assert_eq!(
            detail["agenticHistory"],
            json!([{
                "stepNumber": 1, "aiMessage": "look", "action": {"type": "PatchConfig", "params": {"API_TOKEN": "***"}},
                "observation": "", "timestamp": "2026-09-23T12:00:00Z",
            }])
        );
        assert_eq!(
            detail["evidence"],
            json!([{"type": "rollback", "data": "back", "timestamp": "2026-09-23T12:00:00Z"}])
        );
        assert_eq!(detail["rollbackPerformed"], true);
    }

    #[test]
    fn snapshots_are_masked() {
        let plan = plan().with(|plan| {
            let snapshot = ResourceSnapshot {
                annotations: texts(&[("team", "shop"), ("vault/token", "S3CR3T"), ("note", "password=S3CR3T")]),
                full_spec: json!({"env": [{"name": "DB_PASSWORD", "value": "S3CR3T"}], "dsn": "amqp://u:S3CR3T@mq"})
                    .to_string(),
                ..ResourceSnapshot::default()
            };
            let status = plan.status.get_or_insert_default();
            status.result = "gave up: Authorization: Bearer S3CR3T".into();
            status.preflight_snapshot = Some(Box::new(snapshot.clone()));
            status.action_checkpoints = vec![ActionCheckpoint {
                snapshot_before: Some(Box::new(snapshot)),
                ..ActionCheckpoint::default()
            }];
            plan.spec.agentic_history = vec![AgenticStep {
                observation: "FAILED: --token S3CR3T".into(),
                ..AgenticStep::default()
            }];
        });
        for shown in [
            json::to_masked_bytes(&remediation_status(&plan)),
            json::to_masked_bytes(&remediation_detail(&plan)),
        ] {
            let shown = String::from_utf8(shown).unwrap();
            assert!(!shown.contains("S3CR3T") && shown.contains("***"), "{shown}");
        }
        let status: Value = serde_json::from_slice(&json::to_masked_bytes(&remediation_status(&plan))).unwrap();
        assert_eq!(
            status["preflightSnapshot"]["annotations"],
            json!({"team": "shop", "vault/token": "***", "note": "password=***"})
        );
    }

    #[test]
    fn empty_status_fields_are_omitted() {
        let plan = plan().with(|plan| {
            plan.status.get_or_insert_default().action_checkpoints = vec![ActionCheckpoint {
                action_type: ActionType::CordonNode,
                snapshot_before: Some(Box::new(ResourceSnapshot {
                    resource_kind: "Node".into(),
                    resource_name: "a".into(),
                    captured_at: Some(noon()),
                    ..ResourceSnapshot::default()
                })),
                timestamp: Some(noon()),
                ..ActionCheckpoint::default()
            }];
        });
        let noon = "2026-09-23T12:00:00Z";
        assert_eq!(
            serde_json::to_value(remediation_status(&plan)).unwrap(),
            json!({"state": "", "actionCheckpoints": [{
                "actionIndex": 0, "actionType": "CordonNode", "success": false, "timestamp": noon,
                "snapshotBefore": {"resourceKind": "Node", "resourceName": "a", "namespace": "", "capturedAt": noon},
            }]})
        );
    }
}
