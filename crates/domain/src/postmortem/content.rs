//! The content of a post-mortem: cause, change, fix and times of an incident.

use super::{
    editing::FIELDS,
    own_change::{OwnChange, label},
};
use crate::incidents::annotations;
use crate::{
    fixes::{self, FixRecord, FixState, StepKind, approval::counted_approvals},
    formats::{
        duration,
        text::{clean, shorten},
    },
    incidents::{
        correction,
        ending::{self, Ending},
        history::is_only_proposed,
        origin, report,
        status::{self, Outage},
    },
    masking,
    storage::object::whole_second,
};
use jiff::Timestamp;
use opsdeck_api::{
    approval::voter, audit::REPORTED_FIX, diagnosis::IncidentDiagnosis, incident::NUMBER_LABEL,
    postmortem::COMMENT_ENTRY,
};
use opsdeck_diagnosis::{Cause, Signal};
use opsdeck_resources::{
    AIInsight, AuditEvent, Issue, RemediationPlan, Typed as _, moment,
    post_mortem::{ExecutedAction, TimelineEntry},
    remediation_plan::RemediationPlanStatus,
};
use serde_json::{Value, json};

/// Annotations of a post-mortem, whose schema has no such fields. It outlasts its incident.
pub const TITLE: &str = "opsdeck.io/title";
pub const CLUSTER: &str = "opsdeck.io/cluster";
const MAX_TITLE_CHARS: usize = 200;
const MAX_REPORTS: usize = 20;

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
    /// The audit events of the incident, newest first.
    pub events: Vec<&'a AuditEvent>,
    pub cluster: &'a str,
    /// The deciding line, as callers of the incident's namespace may see it.
    pub evidence: &'a str,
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
        self.applied_plans().filter_map(|(plan, _)| fixes::outline(plan))
    }

    fn resolution(&self) -> &str {
        self.issue.status.as_ref().map_or("", |status| &status.resolution)
    }
}

/// Returns the fields of the status that follow from the incident. Credentials are masked. The
/// texts that `stored` marks as a person's are left out.
pub(super) fn status(facts: &Facts<'_>, stored: &[TimelineEntry], resolved_at: Timestamp, now: Timestamp) -> Value {
    let report = report::of(facts.issue, facts.insight);
    let outage = status::outage(facts.issue);
    let mut timeline = timeline(facts, &report, &outage, resolved_at);
    let mut status = json!({
        "summary": summary(facts),
        "rootCause": root_cause(facts.issue, &report),
        "impact": impact(facts.issue, &report),
        "logAnalysisSummary": facts.evidence,
        "duration": outage.duration().map(duration::format),
        "actionsExecuted": facts.applied_plans().flat_map(executed_actions).collect::<Vec<_>>(),
        "generatedAt": moment::format(now),
    });
    masking::json_value(&mut status);
    for (field, mark) in FIELDS {
        if let Some((mark, status)) = stored
            .iter()
            .find(|entry| Some(&*entry.kind) == mark)
            .zip(status.as_object_mut())
        {
            status.remove(field);
            timeline.push(mark.clone());
        }
    }
    status["timeline"] = json!(with_comments(timeline, facts.issue));
    status
}

/// Returns a title such as `INC-20260923-001 · checkout: Out of memory`.
pub fn title(issue: &Issue) -> String {
    let description = issue.spec.description.lines().next().filter(|line| !line.is_empty());
    let parts = issue
        .label(NUMBER_LABEL)
        .into_iter()
        .chain(description.or(Some(issue.name())));
    shorten(&clean(&parts.collect::<Vec<_>>().join(" · ")), MAX_TITLE_CHARS)
}

/// Returns a timeline in order, with the present comments on the incident.
pub(super) fn with_comments(mut timeline: Vec<TimelineEntry>, issue: &Issue) -> Vec<TimelineEntry> {
    timeline.retain(|entry| entry.kind != COMMENT_ENTRY);
    let comments = annotations::comments(issue).into_iter().filter_map(|comment| {
        Some(TimelineEntry {
            timestamp: Some(moment::parse(&comment.at)?),
            kind: COMMENT_ENTRY.into(),
            detail: clean(&format!("{}: {}", comment.by, comment.text)),
        })
    });
    timeline.extend(comments);
    timeline.sort_by_key(|entry| entry.timestamp);
    timeline
}

fn summary(facts: &Facts<'_>) -> String {
    let problem = facts.issue.spec.description.trim_end_matches('.');
    let resolution = facts.resolution();
    let is_fixed = ending::of(facts.issue) == Some(Ending::Fixed);
    let named_fix = is_fixed.then(|| resolution.trim_start_matches(ending::prefix(Ending::Fixed)));
    let fix = facts.proven_fix().map(|record| describe_fix(&record));
    let fix = fix.or_else(|| named_fix.map(|title| format!("Fix: {title}.")));
    let has_own_text = named_fix.is_none() && !resolution.is_empty();
    let resolution = has_own_text.then(|| format!("Resolution: {resolution}"));
    let sentences = [Some(format!("{problem}.")), fix, resolution];
    sentences.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

fn describe_fix(record: &FixRecord) -> String {
    let approvers = Some(record.approved_by()).filter(|names| !names.is_empty());
    let approval = approvers
        .map(|names| format!(" Approved by {names}."))
        .unwrap_or_default();
    match record.state() {
        FixState::Undone => format!("Undone fix: {}.{approval} {}", record.title(), record.message),
        _ => format!("Fix: {}.{approval}", record.title()),
    }
}

fn root_cause(issue: &Issue, report: &IncidentDiagnosis) -> String {
    let found = Some(report.cause.as_str()).filter(|cause| !cause.is_empty());
    let stated = correction::of(issue).and_then(|it| Some(format!("{} (stated by {})", it.cause?, it.by)));
    // The title of a team's rule is the cause in the words of its author.
    let is_of_team = origin::cause(issue) == Some(Cause::TeamRuleMatched.name());
    let cause = match (
        stated.or_else(|| is_of_team.then(|| issue.spec.description.clone())),
        found,
    ) {
        (Some(stated), Some(found)) => format!("{stated}\nOpsdeck saw: {found}"),
        (Some(stated), None) => stated,
        (None, found) => found.unwrap_or("The cause is unknown.").to_owned(),
    };
    let changes = OwnChange::all(issue, report)
        .filter(OwnChange::is_suspect)
        .map(|change| format!("{CHANGED}{change}"))
        .chain(report.unread.iter().map(|kind| format!("\n{}", kind.line())));
    let commits = report.commits.iter().map(|commit| format!("\n{}", commit.summary()));
    format!("{cause}{}{}", commits.collect::<String>(), changes.collect::<String>())
}

fn impact(issue: &Issue, report: &IncidentDiagnosis) -> String {
    let resource = crate::storage::wire::resource(&issue.spec.resource);
    let mut text = format!("{} was affected.", label(issue, &resource));
    if let Some(length) = status::outage(issue).duration().filter(|length| length.is_positive()) {
        text += &format!(" The outage lasted {}.", duration::format(length));
    }
    if let Some(replicas) = report.replicas.filter(|replicas| replicas.ready < replicas.desired) {
        text += &format!(" {} of {} replicas were ready.", replicas.ready, replicas.desired);
    }
    text.extend(worst_figures(issue, report));
    let others: Vec<_> = report.affected.iter().map(|other| label(issue, other)).collect();
    if !others.is_empty() {
        text += &format!("{ALSO_AFFECTED}{}.", others.join(", "));
    }
    text
}

/// Returns a sentence for each signal that tells what users have lost. The graph of an incident
/// has only the objects of its namespace.
fn worst_figures<'a>(issue: &'a Issue, report: &'a IncidentDiagnosis) -> impl Iterator<Item = String> + 'a {
    let all = report.graph.iter().flat_map(|graph| &graph.series);
    let own = all.filter(|series| series.resource.namespace == issue.spec.resource.namespace);
    own.filter_map(|series| {
        let (signal, name) = (Signal::named(&series.signal)?, &series.resource.name);
        let (before, worst) = (series.before?.0, series.worst?.0);
        let format = |value: f64| signal.unit().format(value);
        let overall = series.totals.as_ref().and_then(|it| it.failed_share());
        match signal {
            Signal::SuccessRatio
                if worst < before
                    && let Some(overall) = overall =>
            {
                Some(format!(
                    " {} of the requests to {name} failed, and {} at worst.",
                    format(overall),
                    format(1.0 - worst)
                ))
            }
            Signal::SuccessRatio if worst < before => Some(format!(
                " Up to {} of the requests to {name} failed.",
                format(1.0 - worst)
            )),
            Signal::ReadyReplicas if worst < before => Some(format!(
                " The ready replicas of {name} fell from {} to {}.",
                format(before),
                format(worst)
            )),
            Signal::LatencyP90 | Signal::LatencyMean if worst > 2.0 * before => Some(format!(
                " The latency of {name} rose from {} to {}.",
                format(before),
                format(worst)
            )),
            _ => None,
        }
    })
}

fn timeline(
    facts: &Facts<'_>,
    report: &IncidentDiagnosis,
    outage: &Outage,
    resolved_at: Timestamp,
) -> Vec<TimelineEntry> {
    let issue = facts.issue;
    let mut entries = Vec::new();
    let mut add = |timestamp: Option<Timestamp>, kind: &str, detail: String| {
        let kind = kind.to_owned();
        entries.extend(timestamp.map(|_| TimelineEntry {
            timestamp,
            kind,
            detail: masking::text(&detail).into_owned(),
        }));
    };
    let by = |name: Option<String>| name.map(|name| format!("By {name}. ")).unwrap_or_default();
    for change in OwnChange::all(issue, report) {
        add(change.time(), CHANGE_ENTRY, change.to_string());
    }
    let problem_started_at = Some(outage.began_at).filter(|at| Some(*at) < issue.created());
    add(problem_started_at, "problem_started", String::new());
    add(issue.created(), "detected", issue.spec.description.clone());
    if let Some(act) = annotations::acknowledgement(issue) {
        add(act.at, "acknowledged", by(act.by));
    }
    if let Some(reopening) = annotations::reopening(issue) {
        add(reopening.at, "reopened", by(Some(reopening.by)) + &reopening.reason);
    }
    for record in facts.applied_records() {
        for vote in counted_approvals(&record) {
            let at = vote.timestamp.as_ref().and_then(|at| moment::parse(at.as_str()));
            add(at, "approval_voted", format!("Approved by {}.", voter(&vote.approver)));
        }
    }
    for step in facts.applied_plans().flat_map(|(_, status)| &status.evidence) {
        add(step.timestamp, &step.kind, step.data.clone());
    }
    let reports = facts
        .events
        .iter()
        .filter_map(|event| Some((event.created(), fixes::reported::describe(event)?)));
    for (at, report) in reports.take(MAX_REPORTS) {
        add(at, REPORTED_FIX, format!("Not verified: {report}"));
    }
    let proposals = facts.plans.iter().filter(|plan| is_only_proposed(plan));
    for fix in proposals.filter_map(|plan| fixes::outline(plan)) {
        let result = if fix.state() == FixState::Rejected {
            &fix.message
        } else {
            "It was not applied."
        };
        add(
            Some(whole_second(fix.proposed_at)),
            "fix_proposed",
            format!("{}. {result}", fix.title()),
        );
    }
    for (recovered_at, relapsed_at) in &outage.served {
        add(Some(*recovered_at), "recovered", String::new());
        add(Some(*relapsed_at), "problem_started", String::new());
    }
    add(
        outage.ended_at.filter(|at| *at < resolved_at),
        "recovered",
        String::new(),
    );
    add(
        Some(resolved_at),
        "resolved",
        by(annotations::resolver(issue).map(|resolver| resolver.by)) + facts.resolution(),
    );
    entries
}

fn executed_actions((plan, status): (&RemediationPlan, &RemediationPlanStatus)) -> Vec<ExecutedAction> {
    // The status of a plan follows its record a moment later.
    let record = fixes::outline(plan);
    // A diagnostic command and an undo have nothing to prove.
    let needs_proof = record.as_ref().is_none_or(FixRecord::is_attempt);
    let result = match fixes::state(plan) {
        FixState::Undone if needs_proof => "undone",
        FixState::Inconclusive if needs_proof => "inconclusive",
        FixState::Fixed | FixState::Undone | FixState::Inconclusive => "success",
        _ => "failed",
    };
    let detail = record.map_or_else(
        || status.result.clone(),
        |fix| format!("{}. {}", fix.title(), fix.message),
    );
    let actions = plan.spec.actions.iter().map(|action| ExecutedAction {
        action: action.action.to_string(),
        params: masking::params(action.action.as_str(), &action.params),
        result: result.into(),
        detail: detail.clone(),
        timestamp: status.started_at,
    });
    actions.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_testkit::fixtures::incident;

    #[test]
    fn impact_names_the_worst_figures() {
        let series = [
            ("shop", "checkout", "ready_replicas", 3.0, 0.0),
            ("shop", "checkout", "memory_bytes", 1.0, 9.0),
            ("shop", "web", "success_ratio", 1.0, 0.09),
            ("shop", "cart", "success_ratio", 1.0, 1.0),
            ("bank", "teller", "success_ratio", 1.0, 0.0),
        ]
        .map(|(namespace, name, signal, before, worst)| {
            let resource = json!({"kind": "Deployment", "namespace": namespace, "name": name});
            json!({"resource": resource, "signal": signal, "before": before, "worst": worst})
        });
        let report = IncidentDiagnosis {
            graph: serde_json::from_value(json!({ "series": series })).unwrap(),
            ..IncidentDiagnosis::default()
        };
        assert_eq!(
            worst_figures(&incident(), &report).collect::<String>(),
            " The ready replicas of checkout fell from 3 to 0. Up to 91 % of the requests to web failed."
        );
    }
}
