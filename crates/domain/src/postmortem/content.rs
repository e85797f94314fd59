//! The content of a post-mortem: cause, change, fix and times of an incident.

use crate::{
    approvals::approver,
    fixes::{FixRecord, FixState, StepKind, approval::counted_approvals, signature},
    incidents::{recovery::FIXED_PREFIX, report},
    masking, wire,
};
use jiff::Timestamp;
use opsdeck_api::{
    ResourceRef,
    approval::voter,
    diagnosis::{IncidentChange, IncidentDiagnosis},
};
use opsdeck_resources::{
    AIInsight, Issue, PlanState, RemediationPlan, Typed as _,
    issue::annotation,
    moment,
    post_mortem::{ExecutedAction, TimelineEntry},
    remediation_plan::RemediationPlanStatus,
};
use serde_json::{Value, json};

/// Starts each change in the root cause.
pub(crate) const CHANGED: &str = "\nChanged: ";
/// Starts the list of objects in the impact.
pub(crate) const ALSO_AFFECTED: &str = " Also affected: ";
/// The type of a change in the timeline.
pub(crate) const CHANGE_ENTRY: &str = "changed";

/// An incident with its related objects.
#[derive(Clone, Debug)]
pub struct Facts<'a> {
    pub issue: &'a Issue,
    pub insight: Option<&'a AIInsight>,
    /// Oldest first.
    pub plans: Vec<&'a RemediationPlan>,
}

impl<'a> Facts<'a> {
    /// Returns the plans that have started to change the cluster.
    pub(super) fn applied_plans(&self) -> impl Iterator<Item = (&'a RemediationPlan, &'a RemediationPlanStatus)> {
        let plans = self
            .plans
            .iter()
            .filter_map(|plan| Some((*plan, plan.status.as_ref()?)));
        plans.filter(|(_, status)| status.started_at.is_some())
    }

    /// Returns the last fix of Opsdeck that has helped, also if it was undone afterwards.
    pub(super) fn proven_fix(&self) -> Option<FixRecord> {
        let is_proven = |record: &FixRecord| {
            let mut steps = record.steps.iter();
            steps.any(|step| step.kind == StepKind::Ended(FixState::Fixed))
        };
        self.applied_records().filter(is_proven).last()
    }

    fn applied_records(&self) -> impl Iterator<Item = FixRecord> {
        self.applied_plans().filter_map(|(plan, _)| signature::unverified(plan))
    }

    fn started_at(&self) -> Option<Timestamp> {
        let detected_at = self.issue.status.as_ref().and_then(|status| status.detected_at);
        detected_at.or(self.created_at())
    }

    fn created_at(&self) -> Option<Timestamp> {
        self.issue.metadata.creation_timestamp.as_ref().map(|time| time.0)
    }

    fn resolution(&self) -> &str {
        self.issue.status.as_ref().map_or("", |status| &status.resolution)
    }
}

/// Returns the fields of the status that follow from the incident. Credentials are masked.
pub(super) fn status(facts: &Facts<'_>, resolved_at: Timestamp, now: Timestamp) -> Value {
    let report = report::of(facts.issue, facts.insight);
    let seconds = facts
        .started_at()
        .map(|start| resolved_at.duration_since(start).as_secs().max(0));
    let mut status = json!({
        "summary": summary(facts),
        "rootCause": root_cause(facts.issue, &report),
        "impact": impact(facts.issue, &report),
        "duration": seconds.map(duration),
        "timeline": timeline(facts, &report, resolved_at),
        "actionsExecuted": facts.applied_plans().flat_map(executed_actions).collect::<Vec<_>>(),
        "generatedAt": moment::format(now),
    });
    masking::json_value(&mut status);
    status
}

fn summary(facts: &Facts<'_>) -> String {
    let problem = facts.issue.spec.description.trim_end_matches('.');
    let resolution = facts.resolution();
    let named_fix = resolution.strip_prefix(FIXED_PREFIX);
    let fix = facts.proven_fix().map(|record| describe_fix(&record));
    let fix = fix.or_else(|| named_fix.map(|title| format!("Fix: {title}.")));
    let has_own_text = named_fix.is_none() && !resolution.is_empty();
    let resolution = has_own_text.then(|| format!("Resolution: {resolution}"));
    let sentences = [Some(format!("{problem}.")), fix, resolution];
    sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

fn describe_fix(record: &FixRecord) -> String {
    let approvers = approver::names(counted_approvals(record).into_iter().map(|vote| &*vote.approver));
    let approval = match &record.pull_request {
        Some(pull_request) => format!(" Merged in {}.", pull_request.url),
        None if approvers.is_empty() => String::new(),
        None => format!(" Approved by {approvers}."),
    };
    match record.state {
        FixState::Undone => format!("Undone fix: {}.{approval} {}", record.title(), record.message),
        _ => format!("Fix: {}.{approval}", record.title()),
    }
}

fn root_cause(issue: &Issue, report: &IncidentDiagnosis) -> String {
    let cause = Some(report.cause.as_str()).filter(|cause| !cause.is_empty());
    let changes = report
        .changes
        .iter()
        .map(|change| format!("{CHANGED}{}", describe(issue, change)));
    format!(
        "{}{}",
        cause.unwrap_or("The cause is unknown."),
        changes.collect::<String>()
    )
}

fn describe(issue: &Issue, change: &IncidentChange) -> String {
    let by = change.manager.as_ref().map(|manager| format!(" (by {manager})"));
    let object = label(issue, &change.resource);
    format!("{object}, {}{}", change.summary, by.unwrap_or_default())
}

/// Adds the namespace to all objects but that of the incident. It tells who may see them.
fn label(issue: &Issue, object: &ResourceRef) -> String {
    let ResourceRef { kind, namespace, name } = object;
    match namespace.is_empty() || *object == wire::resource(&issue.spec.resource) {
        true => format!("{kind} {name}"),
        false => format!("{kind} {namespace}/{name}"),
    }
}

fn impact(issue: &Issue, report: &IncidentDiagnosis) -> String {
    let resource = &issue.spec.resource;
    let mut text = format!("{} {} was affected.", resource.kind, resource.name);
    if let Some(replicas) = report.replicas.filter(|replicas| replicas.ready < replicas.desired) {
        text += &format!(" {} of {} replicas were ready.", replicas.ready, replicas.desired);
    }
    let others: Vec<_> = report.affected.iter().map(|other| label(issue, other)).collect();
    if !others.is_empty() {
        text += &format!("{ALSO_AFFECTED}{}.", others.join(", "));
    }
    text
}

/// Formats a duration like Go, as the ChatCLI operator does: `1h2m3s`.
fn duration(seconds: i64) -> String {
    match (seconds / 3600, seconds / 60 % 60, seconds % 60) {
        (0, 0, seconds) => format!("{seconds}s"),
        (0, minutes, seconds) => format!("{minutes}m{seconds}s"),
        (hours, minutes, seconds) => format!("{hours}h{minutes}m{seconds}s"),
    }
}

fn timeline(facts: &Facts<'_>, report: &IncidentDiagnosis, resolved_at: Timestamp) -> Vec<TimelineEntry> {
    let issue = facts.issue;
    let mut entries = Vec::new();
    let mut add = |timestamp: Option<Timestamp>, kind: &str, detail: String| {
        let kind = kind.to_owned();
        entries.extend(timestamp.map(|_| TimelineEntry {
            timestamp,
            kind,
            detail,
        }));
    };
    let time = |name| issue.annotation(name).and_then(moment::parse);
    let by = |name| {
        issue
            .annotation(name)
            .map(|by| format!("By {by}. "))
            .unwrap_or_default()
    };
    for change in &report.changes {
        add(
            change.time.as_deref().and_then(moment::parse),
            CHANGE_ENTRY,
            describe(issue, change),
        );
    }
    let problem_started_at = facts.started_at().filter(|at| Some(*at) < facts.created_at());
    add(problem_started_at, "problem_started", String::new());
    add(facts.created_at(), "detected", issue.spec.description.clone());
    add(
        time(annotation::ACKNOWLEDGED_AT),
        "acknowledged",
        by(annotation::ACKNOWLEDGED_BY),
    );
    let reason = issue.annotation(annotation::REOPEN_REASON).unwrap_or_default();
    add(
        time(annotation::REOPENED_AT),
        "reopened",
        by(annotation::REOPENED_BY) + reason,
    );
    for record in facts.applied_records() {
        for vote in counted_approvals(&record) {
            let at = vote.timestamp.as_ref().and_then(|at| moment::parse(at.as_str()));
            add(at, "approval_voted", format!("Approved by {}.", voter(&vote.approver)));
        }
    }
    for step in facts.applied_plans().flat_map(|(_, status)| &status.evidence) {
        add(step.timestamp, &step.kind, step.data.clone());
    }
    add(
        Some(resolved_at),
        "resolved",
        by(annotation::RESOLVED_BY) + facts.resolution(),
    );
    entries.sort_by_key(|entry| entry.timestamp);
    entries
}

fn executed_actions((plan, status): (&RemediationPlan, &RemediationPlanStatus)) -> Vec<ExecutedAction> {
    let record = signature::unverified(plan);
    let is_undone = record.as_ref().is_some_and(|record| record.state == FixState::Undone);
    // The status of a plan follows its record a moment later.
    let detail = record.map_or_else(|| status.result.clone(), |record| record.message);
    let actions = plan.spec.actions.iter().map(|action| ExecutedAction {
        action: action.action.to_string(),
        params: masking::params(action.action.as_str(), &action.params),
        result: if status.state == PlanState::Completed && !is_undone {
            "success"
        } else {
            "failed"
        }
        .into(),
        detail: detail.clone(),
        timestamp: status.started_at,
    });
    actions.collect()
}
