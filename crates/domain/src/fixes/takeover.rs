//! Ends what waits for the ChatCLI operator after it has gone: finalizers, plans and the states of
//! Issues. [`crate::incidents::lifecycle`] decides how its incidents continue.

use crate::{
    access::{
        audit::{AuditAction, Author},
        tenancy::is_believed,
    },
    fixes::waiting::is_forged,
    incidents::{
        lifecycle::{
            adoption::{first_signal, is_foreign},
            from_alerts::lifecycle::Next,
        },
        record::{
            annotations::Edit,
            ending::Ending,
            origin,
            status::{self, is_open},
        },
    },
    storage::object::{conditional, is_managed, uid},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_resources::{
    ApprovalRequest, ApprovalState, AuditEventSpec, Change, Instance, Issue, IssueState, PlanState, RemediationPlan,
    Typed, Verb, audit_event::AuditedResource, moment,
};
use serde_json::json;

/// Name of the controller in audit events.
pub const CONTROLLER: &str = "takeover";
/// The operator sets this finalizer on Issues, and cleans up nothing for it.
pub(crate) const ISSUE_FINALIZER: &str = "platform.chatcli.io/issue-finalizer";
/// Another installation may run a deleted Instance, and must first delete its watcher's bindings.
const CLEANUP_TIME: SignedDuration = SignedDuration::from_mins(1);

pub const WITHDRAWN: &str = "Withdrawn, because Opsdeck has replaced the ChatCLI operator. Nothing was applied.";
pub const INTERRUPTED: &str =
    "The ChatCLI operator stopped while this plan ran. Opsdeck neither continues nor undoes it: check the workload.";

/// Returns the next step for an Issue with these plans, or None if it is up to date.
pub fn next(issue: &Issue, plans: &[&RemediationPlan], own_namespace: &str, now: Timestamp) -> Option<Next> {
    if let Some(release) = without_finalizer(issue, ISSUE_FINALIZER) {
        return Some(Next::Update(release));
    }
    if !is_open(issue) || !(is_foreign(issue) || origin::is_adopted(issue)) {
        return None;
    }
    if !is_believed(issue, own_namespace) {
        // The operator stores the incident of a node beside a workload, and under its name.
        let text = "Opsdeck opens its own incidents for objects outside this namespace";
        let end = Next::Transition(
            AuditAction::IssueResolved,
            status::resolved(issue, Ending::Superseded, text, now),
        );
        return (origin::is_from_operator(issue) && issue.status.is_some()).then_some(end);
    }
    if let Some(status) = next_status(issue, plans) {
        return Some(Next::Update(status));
    }
    if issue.label(NUMBER_LABEL).is_none() {
        return Some(Next::Number);
    }
    let mark = Edit::new().adopted_signal(first_signal(issue));
    (!origin::is_adopted(issue)).then_some(Next::Update(mark.patch()))
}

fn next_status(issue: &Issue, plans: &[&RemediationPlan]) -> Option<Verb> {
    let Some(old) = &issue.status else {
        return Some(status::detected(issue, issue.created_or_zero()));
    };
    let state = match status::state(issue) {
        IssueState::Analyzing => IssueState::Detected,
        // With a fix of Opsdeck, the controller `remediation` sets this state.
        IssueState::Remediating if !plans.iter().any(|plan| is_managed(*plan)) => IssueState::Detected,
        state => state,
    };
    let detected_at = moment::format(old.detected_at.unwrap_or(issue.created_or_zero()));
    let patch = json!({"status": {"state": state, "detectedAt": detected_at}});
    (state != old.state || old.detected_at.is_none()).then_some(Verb::PatchStatus(patch))
}

/// Returns whether the operator has created a plan, and has not finished it.
pub fn is_abandoned(plan: &RemediationPlan) -> bool {
    let state = plan.status.as_ref().map(|status| &status.state);
    let has_ended = matches!(
        state,
        Some(PlanState::Completed | PlanState::Failed | PlanState::RolledBack)
    );
    let mut owners = plan.metadata.owner_references.iter().flatten();
    !has_ended && !is_forged(plan) && owners.any(|owner| owner.kind == "Issue")
}

/// Returns the writes that end an abandoned plan. Its status comes last, so a retry misses nothing.
///
/// Such a plan never runs, even if it is approved: nobody has seen its diff.
pub fn withdraw(plan: &RemediationPlan, requests: &[&ApprovalRequest], now: Timestamp) -> Vec<Change> {
    let time = moment::format(now);
    let pending = requests.iter().filter(|request| {
        request.spec.remediation_plan_ref == plan.name()
            && request.current_state() == ApprovalState::Pending
            && !is_managed(**request)
    });
    // The schema has no state for a withdrawn request or plan.
    let expired = json!({"status": {"state": ApprovalState::Expired, "expiredAt": time, "autoApproved": false}});
    let mut writes = Vec::from_iter(pending.map(|request| conditional(*request, Verb::PatchStatus(expired.clone()))));
    let result = match plan.status.as_ref().map(|status| &status.state) {
        Some(PlanState::Executing | PlanState::Verifying) => INTERRUPTED,
        _ if !plan.spec.agentic_history.is_empty() => INTERRUPTED,
        _ => WITHDRAWN,
    };
    let event = AuditEventSpec {
        details: [("plan".into(), plan.name().into()), ("message".into(), result.into())].into(),
        correlation_id: plan.spec.issue_ref.name.clone(),
        ..AuditEventSpec::new("remediation_withdrawn", AuditedResource::of(plan), now)
    };
    writes.push(Author::Controller(CONTROLLER).create_event(format!("audit-withdrawn-{}", uid(plan)), event));
    let status = json!({"state": PlanState::Failed, "result": result, "completedAt": time});
    writes.push(conditional(plan, Verb::PatchStatus(json!({ "status": status }))));
    writes
}

/// Returns the write that completes the deletion of an Instance which this installation does not
/// run, and the time at which it is due.
pub fn release(instance: &Instance) -> Option<(Change, Timestamp)> {
    let deleted_at = instance.metadata.deletion_timestamp.as_ref()?.0;
    let due = match instance.spec.watcher {
        Some(_) => deleted_at.checked_add(CLEANUP_TIME).ok()?,
        None => deleted_at,
    };
    let patch = without_finalizer(instance, opsdeck_instances::FINALIZER)?;
    Some((conditional(instance, patch), due))
}

fn without_finalizer(object: &impl Typed, finalizer: &str) -> Option<Verb> {
    let all = object.meta().finalizers.as_ref()?;
    let others: Vec<_> = all.iter().filter(|name| *name != finalizer).collect();
    (others.len() < all.len()).then(|| Verb::Patch(json!({"metadata": {"finalizers": others}})))
}
