//! Derives the other objects from the record of a fix: audit events, the ApprovalRequest, and the
//! status of the plan and of its incident. Each write can be repeated after a crash.

use super::{
    CONTROLLER, FixRecord, FixState, FixSubject, Plan, Step, StepKind,
    incident::Incident,
    sealed, view,
    waiting::{CHANGED_BY_OTHERS, why_not_automatic},
};
use crate::{
    access::{
        audit::{self, AuditAction, Author},
        principal::Principal,
    },
    approvals::conditions::{condition, decided},
    incidents::{
        alerts::stored::is_firing,
        record::{containment, ending::Ending, limits::max_attempts, origin, status::resolve_in},
    },
    masking,
    storage::object::{self, MANAGED_BY_LABEL, MANAGER, conditional, is_managed, uid, whole_second},
};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use opsdeck_api::{Phrase, fix::Freeze, phrase, policy::REQUIRE_SIGN_IN};
use opsdeck_resources::{
    API_VERSION, Action, ActionType, ApprovalRequest, ApprovalRequestSpec, ApprovalRequestStatus, ApprovalState,
    AuditEventSpec, Change, Issue, IssueRef, IssueState, Kind, PlanState, RemediationPlan, RemediationPlanStatus,
    StringMap, Typed as _, Verb, audit_event::AuditedResource, moment, remediation_plan::PlanEvidence,
};
use serde_json::{Value, json};

/// Returns the writes that create the audit events of all steps. Their names are fixed.
pub fn audit_events(plan: &Plan) -> Vec<Change> {
    let record = &plan.record;
    let uid = record.original_uid.as_deref().unwrap_or(uid(&*plan.object));
    let phrases = view::phrases(record);
    let event = |(index, step): (i128, &Step)| {
        let mut resource = AuditedResource::of(&*plan.object);
        if let (StepKind::Requested | StepKind::Voted, Some(approval)) = (step.kind, &record.approval) {
            (resource.kind, resource.name) = (Kind::ApprovalRequest.to_string(), approval.request.clone());
            resource.uid.clear();
        }
        let mut details = step.details.clone();
        details.insert("plan".into(), plan.object.name().to_owned());
        if !step.text.is_empty() {
            details.insert("message".into(), step.text.clone());
        }
        let slots = details.values().map(|text| phrases.get(text)).collect();
        let entry = Entry {
            event_type: event_type(step.kind),
            by: step.by.clone().map_or(Author::Controller(CONTROLLER), Author::User),
            resource,
            details,
        };
        // The index keeps steps of the same instant in order.
        let name = format!("audit-{}-{uid}", step.at.as_nanosecond() + index);
        audit::with_phrases(entry.change(name, &record.incident.name, step.at), &slots)
    };
    (0..).zip(&record.steps).map(event).collect()
}

/// Returns the ApprovalRequest as it should be.
pub fn request(plan: &Plan) -> Option<ApprovalRequest> {
    let (record, approval) = (&plan.record, plan.record.approval.as_ref()?);
    let spec = ApprovalRequestSpec {
        issue_ref: IssueRef {
            name: record.incident.name.clone(),
        },
        remediation_plan_ref: plan.object.name().to_owned(),
        policy_ref: approval.terms.policy.clone(),
        rule_name: approval.terms.rule.clone(),
        requested_actions: stored_actions(plan),
        requester: record.proposal.proposer().to_owned(),
        timeout_minutes: approval.terms.timeout_minutes,
        required_approvers: approval.terms.required,
        ..ApprovalRequestSpec::default()
    };
    // The schema has no state for a withdrawn request.
    let state = if record.is_request_withdrawn() {
        ApprovalState::Expired
    } else {
        approval.state.clone()
    };
    let replaced_at = record.pull_request.as_ref().map(|pull_request| pull_request.opened_at);
    let decided_at = approval.decided_at.or(replaced_at).or(record.ended_at());
    let time_if = |other| Some(moment::format(decided_at.filter(|_| state == other)?).as_str().into());
    let needs_person = why_not_automatic(record)
        .map(|reason| condition("AutomaticApproval", false, "Suspended", reason, approval.requested_at));
    let status = ApprovalRequestStatus {
        decisions: approval.votes.clone(),
        approved_at: time_if(ApprovalState::Approved),
        rejected_at: time_if(ApprovalState::Rejected),
        expired_at: time_if(ApprovalState::Expired),
        auto_approved: approval.is_automatic,
        conditions: approval
            .decided_at
            .map(|at| decided(&state, at))
            .or(needs_person)
            .into_iter()
            .collect(),
        state,
    };
    let mut request = ApprovalRequest::new(&approval.request, spec);
    request.metadata.namespace = Some(plan.object.namespace().to_owned());
    request.metadata.labels = Some([(MANAGED_BY_LABEL.into(), MANAGER.into())].into());
    let requirement = approval
        .terms
        .requires_sign_in
        .then(|| (REQUIRE_SIGN_IN.into(), "true".into()));
    request.metadata.annotations = requirement.map(|annotation| [annotation].into());
    request.metadata.creation_timestamp = Some(Time(approval.requested_at));
    request.status = Some(status);
    Some(request)
}

/// Returns the next write that makes the stored request equal to the `wanted` one.
pub fn request_write(plan: &Plan, wanted: &ApprovalRequest, stored: Option<&ApprovalRequest>) -> Option<Change> {
    let mut manifest = json!({"metadata": {"labels": wanted.metadata.labels}, "spec": wanted.spec});
    let requirement = wanted.annotation(REQUIRE_SIGN_IN);
    let is_annotated = stored.and_then(|stored| stored.annotation(REQUIRE_SIGN_IN)) == requirement;
    if requirement.is_some() || !is_annotated {
        manifest["metadata"]["annotations"] = json!({ REQUIRE_SIGN_IN: requirement });
    }
    let Some(stored) = stored else {
        let owner = json!({
            "apiVersion": API_VERSION, "kind": "RemediationPlan", "name": plan.object.name(), "uid": uid(&*plan.object),
        });
        manifest["metadata"]["ownerReferences"] = json!([owner]);
        // A request that was deleted after the end stays deleted.
        return is_unsettled(plan).then(|| Change::unconditional(wanted.address(), Verb::Create(manifest)));
    };
    if stored.spec != wanted.spec || !is_managed(stored) || !is_annotated {
        remove_missing(&mut manifest["spec"], &json!(stored.spec));
        return Some(conditional(stored, Verb::Patch(manifest)));
    }
    let (mut status, old) = (wanted.status.clone()?, stored.status.clone().unwrap_or_default());
    // The controller `approvals` adds a condition after the decision.
    if status
        .conditions
        .first()
        .is_some_and(|decided| old.conditions.contains(decided))
    {
        status.conditions.clone_from(&old.conditions);
    }
    object::replace(stored, Some(&old), &status)
}

/// Returns the write that brings the status of the plan up to date. It comes last, so the other
/// objects are up to date if there is none.
pub fn plan_write(plan: &Plan) -> Option<Change> {
    let old = plan.object.status.clone().unwrap_or_default();
    object::replace(&*plan.object, Some(&old), &plan_status(&plan.record))
}

/// Returns the writes that end a plan without a valid record, and its requests.
pub fn forgery_writes<'a>(plan: &RemediationPlan, requests: impl Iterator<Item = &'a ApprovalRequest>) -> Vec<Change> {
    let pending = requests.filter(|request| is_managed(*request) && request.current_state() == ApprovalState::Pending);
    let expired = json!({"status": {"state": "Expired", "autoApproved": false}});
    let mut writes: Vec<_> = pending
        .map(|request| conditional(request, Verb::PatchStatus(expired.clone())))
        .collect();
    let state = plan.status.as_ref().map(|status| &status.state);
    if !matches!(
        state,
        Some(PlanState::Completed | PlanState::Failed | PlanState::RolledBack)
    ) {
        let status = json!({"status": {"state": "Failed", "result": CHANGED_BY_OTHERS}});
        writes.push(conditional(plan, Verb::PatchStatus(status)));
    }
    writes
}

/// Returns the writes that bring the status of the incident up to date, its audit event first.
pub fn issue_writes(incident: &Incident<'_>) -> Vec<Change> {
    let Some(&FixSubject::Incident(issue)) = incident.open_subject() else {
        return Vec::new();
    };
    let (old, attempts) = (issue.status.clone().unwrap_or_default(), incident.attempts());
    let own = || incident.plans().filter(|plan| incident.is_open(&plan.record));
    let is_reopened = origin::is_reopened_by_person(issue);
    let proven = own().find(|plan| plan.record.state() == FixState::Fixed && is_unsettled(plan) && !is_reopened);
    // The controller `incidents` resolves the incident when its alerts have ended, too.
    let proven = proven.filter(|_| !is_firing(issue));
    let stopped = incident.containment().filter(|_| proven.is_none());
    let max = max_attempts(incident.aiops);
    // The first status has the default limit.
    let has_other_max = incident.aiops.is_some()
        && is_managed(issue)
        && incident.has_say()
        && usize::try_from(old.max_remediation_attempts) != Ok(max);
    let state = match &old.state {
        _ if stopped.is_some() && own().next().is_none() => return Vec::new(),
        _ if stopped.is_some() => IssueState::Contained,
        _ if proven.is_some() => IssueState::Resolved,
        _ if own().any(|plan| plan.record.is_running()) => IssueState::Remediating,
        _ if is_managed(issue) && old.detected_at.is_none() => return Vec::new(),
        _ if incident.is_escalated() => IssueState::Escalated,
        IssueState::Contained if incident.has_say() => IssueState::Detected,
        _ if own().next().is_none() && !has_other_max => return Vec::new(),
        IssueState::Remediating | IssueState::Other(_) => IssueState::Detected,
        state => state.clone(),
    };
    if state == old.state && usize::try_from(old.remediation_attempts) == Ok(attempts) && !has_other_max {
        return Vec::new();
    }
    let mut status = containment::status_fields(issue, stopped.as_ref(), incident.now);
    status["state"] = json!(state);
    (status["remediationAttempts"], status["maxRemediationAttempts"]) = (attempts.into(), max.into());
    let mut writes = Vec::new();
    if let Some(plan) = proven {
        let title = view::masked_phrase(&view::phrases(&plan.record).get(&plan.record.title()));
        let resolution = resolve_in(&mut status, issue, Ending::Fixed, title, incident.now);
        writes.push(issue_event(
            issue,
            AuditAction::IssueResolved,
            ("resolution", resolution),
            incident,
        ));
    } else if state == IssueState::Escalated && old.state != state {
        let reason = match max {
            1 => phrase!("a fix had no lasting effect"),
            _ => phrase!("{max} fixes had no lasting effect"),
        };
        writes.push(issue_event(
            issue,
            AuditAction::IssueEscalated,
            ("reason", reason),
            incident,
        ));
    } else if let Some(workload) = &stopped
        && !containment::is_contained(issue)
    {
        writes.push(issue_event(
            issue,
            AuditAction::IssueContained,
            ("required_action", containment::required_action(workload)),
            incident,
        ));
    }
    writes.push(conditional(issue, Verb::PatchStatus(json!({ "status": status }))));
    writes
}

/// Returns the audit event of a freeze or of its end, which is stored in `namespace`.
pub fn freeze_event(freeze: &Freeze, by: Principal, is_frozen: bool, namespace: &str, now: Timestamp) -> Change {
    let frozen = freeze.namespace.as_deref();
    let mut details = StringMap::from([("reason".to_owned(), freeze.reason.clone())]);
    details.retain(|_, text| !text.is_empty());
    let entry = Entry {
        event_type: if is_frozen { "fixes_frozen" } else { "fixes_unfrozen" },
        by: Author::User(by),
        resource: AuditedResource::new(
            frozen.map_or("Cluster", |_| "Namespace"),
            namespace,
            frozen.unwrap_or("cluster"),
        ),
        details,
    };
    entry.change(format!("audit-{}-freeze", now.as_nanosecond()), "", now)
}

/// Returns the actions with the types that the cluster has accepted in the plan.
fn stored_actions(plan: &Plan) -> Vec<Action> {
    let mut actions = sealed::stored_actions(&plan.record);
    for (action, stored) in actions.iter_mut().zip(&plan.object.spec.actions) {
        if (&action.action, &stored.action) == (&ActionType::RevertField, &ActionType::Custom) {
            action.action = ActionType::Custom;
        }
    }
    actions
}

/// Returns whether the fix is open, or its end has not reached the status of the plan yet.
fn is_unsettled(plan: &Plan) -> bool {
    (plan.object.status.as_ref()).is_none_or(|status| status.completed_at.is_none())
}

fn plan_status(record: &FixRecord) -> RemediationPlanStatus {
    use FixState as F;
    let is_undone = record.undo.as_ref().is_some_and(|undo| undo.applied() > 0);
    let state = match record.state() {
        // Never Pending: the ChatCLI operator would run such a plan if it took over.
        F::Preparing | F::Suggested | F::WaitingForMerge | F::WaitingForApproval | F::Approved => {
            PlanState::WaitingApproval
        }
        F::Applying | F::Undoing => PlanState::Executing,
        F::Verifying => PlanState::Verifying,
        F::Fixed => PlanState::Completed,
        F::Inconclusive if record.has_contained => PlanState::Completed,
        // A diagnostic command and an undo have nothing to prove.
        F::Inconclusive | F::Undone if !record.is_attempt() => PlanState::Completed,
        F::Undone => PlanState::RolledBack,
        F::Failed if is_undone => PlanState::RolledBack,
        F::Failed | F::Inconclusive | F::Refused | F::Rejected | F::Expired | F::Withdrawn => PlanState::Failed,
    };
    let described = record.steps.iter().filter(|step| !step.text.is_empty());
    let evidence = described.map(|step| PlanEvidence {
        kind: event_type(step.kind).into(),
        data: step.text.clone(),
        timestamp: Some(whole_second(step.at)),
    });
    let last_applied = record.steps.iter().rfind(|step| step.kind == StepKind::Applied);
    let is_applied = (record.change.as_ref()).is_some_and(|change| change.applied() == change.fix.operations.len());
    RemediationPlanStatus {
        started_at: record.applied_at().map(whole_second),
        actions_completed_at: last_applied.filter(|_| is_applied).map(|step| whole_second(step.at)),
        completed_at: record.ended_at().map(whole_second),
        result: record.message.clone(),
        evidence: evidence.collect(),
        rollback_performed: state == PlanState::RolledBack,
        state,
        ..RemediationPlanStatus::default()
    }
}

fn event_type(kind: StepKind) -> &'static str {
    match kind {
        StepKind::Proposed => "remediation_proposed",
        StepKind::Requested => "approval_requested",
        StepKind::Voted => "approval_voted",
        StepKind::PullRequestOpened => "pull_request_opened",
        StepKind::PullRequestRefused => "pull_request_refused",
        StepKind::PullRequestMerged => "pull_request_merged",
        StepKind::Applied => "remediation_applied",
        StepKind::Reverted => "remediation_reverted",
        StepKind::Ended(FixState::Fixed) => "remediation_completed",
        StepKind::Ended(FixState::Failed) => "remediation_failed",
        StepKind::Ended(FixState::Inconclusive) => "remediation_inconclusive",
        StepKind::Ended(FixState::Undone) => "remediation_undone",
        StepKind::Ended(FixState::Refused) => "remediation_refused",
        StepKind::Ended(_) => "remediation_withdrawn",
    }
}

struct Entry {
    event_type: &'static str,
    by: Author,
    resource: AuditedResource,
    details: StringMap,
}

impl Entry {
    fn change(self, name: String, incident: &str, at: Timestamp) -> Change {
        let is_warning = matches!(
            self.event_type,
            "remediation_failed" | "issue_contained" | "issue_escalated" | "fixes_frozen"
        );
        let actor = self.by.actor();
        let spec = AuditEventSpec {
            event_type: self.event_type.into(),
            resource: self.resource,
            details: audit::shorten(masking::details(&self.details, &actor)),
            actor,
            severity: if is_warning { "warning" } else { "info" }.into(),
            correlation_id: incident.to_owned(),
            timestamp: Some(moment::format(at).as_str().into()),
        };
        self.by.create_event(name, spec)
    }
}

/// The name derives from the time of the last fix, so that a repetition creates no second event.
fn issue_event(issue: &Issue, action: AuditAction, (key, text): (&str, Phrase), incident: &Incident<'_>) -> Change {
    let event_type = action.event_type();
    let entry = Entry {
        event_type,
        by: Author::Controller(CONTROLLER),
        resource: AuditedResource::of(issue),
        details: [(key.to_owned(), text.to_string())].into(),
    };
    let attempts = incident.plans().filter(|plan| plan.record.is_attempt());
    let last_end = attempts
        .filter_map(|plan| plan.record.ended_at().or(plan.record.applied_at()))
        .max();
    // The offset sorts the event after those of the fix.
    let nanosecond = last_end.unwrap_or(issue.created_or_zero()).as_nanosecond() + 1000;
    let name = format!("audit-{nanosecond}-{}-{}", event_type.replace('_', "-"), uid(issue));
    audit::with_phrases(
        entry.change(name, issue.name(), incident.now),
        &[text].into_iter().collect(),
    )
}

/// Lets a merge patch remove the members that only `old` has.
fn remove_missing(patch: &mut Value, old: &Value) {
    if let (Some(patch), Some(old)) = (patch.as_object_mut(), old.as_object()) {
        for name in old.keys() {
            patch.entry(name).or_insert(Value::Null);
        }
    }
}
