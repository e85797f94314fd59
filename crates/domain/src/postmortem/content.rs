//! The content of a post-mortem: cause, change, fix and times of an incident.

use super::{editing::FIELDS, story, summary};
use crate::{
    fixes::{self, FixRecord, FixState, StepKind},
    formats::{
        duration,
        text::{clean, shorten},
    },
    history::Sources,
    incidents::{evidence::redaction, record::incident::Incident},
    masking,
    shares::AnyIncident,
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Phrases, ResourceRef, diagnosis::IncidentDiagnosis, history::IncidentEvent, member::IncidentMember, phrase,
};
use opsdeck_diagnosis::{Cause, Signal};
use opsdeck_resources::{
    PostMortem, RemediationPlan, moment, post_mortem::ExecutedAction, remediation_plan::RemediationPlanStatus,
};
use serde_json::{Value, json};

/// Annotations of a post-mortem, whose schema has no such fields. It outlasts its incident.
pub const TITLE: &str = "opsdeck.io/title";
pub const CLUSTER: &str = "opsdeck.io/cluster";
const MAX_TITLE_CHARS: usize = 200;
const MAX_NAMED_WORKLOADS: usize = 20;

/// Starts each change in the root cause.
pub(crate) const CHANGED: &str = "\nChanged: ";
/// Starts the list of objects in the impact.
pub(crate) const ALSO_AFFECTED: &str = " Also affected: ";

/// An incident with its related objects.
#[derive(Clone, Debug)]
pub struct Facts<'a> {
    /// Limited to what every reader of the post-mortem may see.
    pub sources: Sources<'a>,
    pub cluster: &'a str,
    /// The deciding fact and the first error, as every reader may see them.
    pub evidence: String,
}

impl<'a> Facts<'a> {
    /// Returns the plans that have started to change the cluster.
    pub(super) fn applied_plans(&self) -> impl Iterator<Item = (&'a RemediationPlan, &'a RemediationPlanStatus)> {
        let plans = self
            .sources
            .plans
            .iter()
            .filter_map(|plan| Some((*plan, plan.status.as_ref()?)));
        plans.filter(|(_, status)| status.started_at.is_some())
    }

    /// Returns the description of the incident, without a full stop.
    pub(super) fn problem(&self) -> Phrase {
        let description = self.sources.incident.description();
        description.edited(|text| text.trim_end_matches('.').to_owned())
    }

    /// Returns the last fix of Opsdeck that has helped, also if it was undone afterwards.
    pub(super) fn proven_fix(&self) -> Option<FixRecord> {
        let is_proven = |record: &FixRecord| {
            let mut steps = record.steps.iter();
            steps.any(|step| step.kind == StepKind::Ended(FixState::Fixed))
        };
        self.applied_records().filter(is_proven).last()
    }

    pub(super) fn applied_records(&self) -> impl Iterator<Item = FixRecord> {
        self.applied_plans().filter_map(|(plan, _)| fixes::outline(plan))
    }
}

/// Returns the fields of the status that follow from the incident, and their sentences. Credentials
/// are masked. The texts that a person has edited in `stored` are left out.
pub(super) fn status(
    facts: &Facts<'_>,
    events: &[IncidentEvent],
    stored: &PostMortem,
    now: Timestamp,
) -> (Value, Vec<Phrase>) {
    let (any, insight) = (facts.sources.incident, facts.sources.report);
    let report = match any {
        AnyIncident::Stored(_) => any.whole_report(insight),
        // The team can read its post-mortem with kubectl, which redacts nothing.
        AnyIncident::Share(_) => any.report(insight, &facts.sources.scope),
    };
    let incident = any.typed(now);
    let summary = summary::paragraphs(facts, &incident, events);
    let cause = root_cause(&incident, &report, &any.phrases(insight));
    let impact = impact(facts, &incident, &report);
    let join =
        |sentences: &Vec<Phrase>, separator| Vec::from_iter(sentences.iter().map(Phrase::as_str)).join(separator);
    let mut status = json!({
        "summary": Vec::from_iter(summary.iter().map(|sentences| join(sentences, " "))).join("\n"),
        "rootCause": join(&cause, "\n"),
        "impact": join(&impact, " "),
        "logAnalysisSummary": facts.evidence,
        "duration": incident.outage_length().map(duration::format),
        "actionsExecuted": facts.applied_plans().flat_map(executed_actions).collect::<Vec<_>>(),
        "generatedAt": moment::format(now),
    });
    masking::json_value(&mut status);
    let mut sentences: Vec<_> = summary.into_iter().flatten().chain(cause).chain(impact).collect();
    sentences.push(facts.problem());
    for record in facts.applied_records() {
        let phrases = fixes::view::phrases(&record);
        sentences.extend([phrases.get(&record.title()), phrases.get(&record.message)]);
    }
    // A sentence that the masking has changed would keep its credential in the record.
    sentences.retain(|sentence| !sentence.is_empty() && masking::text(sentence) == sentence.as_str());
    for (field, mark) in FIELDS {
        if story::timeline(stored).iter().any(|entry| Some(&*entry.kind) == mark)
            && let Some(status) = status.as_object_mut()
        {
            status.remove(field);
        }
    }
    (status, sentences)
}

/// Returns a title such as `INC-20260923-001 · checkout: Out of memory`.
pub fn title(incident: AnyIncident<'_>) -> String {
    let description = incident.description().lines().next().filter(|line| !line.is_empty());
    let parts = (incident.number().into_iter()).chain(description.or(Some(incident.name())));
    shorten(&clean(&parts.collect::<Vec<_>>().join(" · ")), MAX_TITLE_CHARS)
}

/// Returns `OBJECT, SUMMARY (by MANAGER)`.
pub(super) fn describe_change(
    subject: &ResourceRef,
    object: &ResourceRef,
    summary: &Phrase,
    manager: Option<&str>,
) -> Phrase {
    let object = label(subject, object);
    match manager {
        Some(manager) => phrase!("{}, {} (by {})", object, summary, manager),
        None => phrase!("{}, {}", object, summary),
    }
}

/// Adds the namespace to all objects but that of the incident. It tells who may see them.
fn label(subject: &ResourceRef, object: &ResourceRef) -> String {
    object.label(if object == subject { &object.namespace } else { "" })
}

/// Returns the lines of the cause. A report also lists changes that were only near in time.
fn root_cause(incident: &Incident, report: &IncidentDiagnosis, phrases: &Phrases) -> Vec<Phrase> {
    let correction = incident.responses.correction.as_ref();
    let mut stated =
        correction.and_then(|correction| Some(phrase!("{} (stated by {})", correction.cause.as_ref()?, correction.by)));
    // The title of a team's rule is the cause in the words of its author.
    if stated.is_none() && incident.cause.as_deref() == Some(Cause::TeamRuleMatched.name()) {
        stated = Some(Phrase::verbatim(&incident.description));
    }
    let mut lines = match (stated, report.cause.as_str()) {
        (Some(stated), "") => vec![stated],
        (Some(stated), found) => vec![stated, phrase!("Opsdeck saw: {}", phrases.get(found))],
        (None, "") => vec![phrase!("The cause is unknown.")],
        (None, found) => vec![phrases.get(found)],
    };
    lines.extend(report.commits.iter().map(|commit| Phrase::from(commit.summary())));
    for change in report.changes.iter().filter(|change| change.is_suspect()) {
        let (summary, manager) = (phrases.get(&change.summary), change.manager.as_deref());
        lines.push(phrase!(
            "Changed: {}",
            describe_change(&incident.subject, &change.resource, &summary, manager)
        ));
    }
    lines.extend(report.unread.iter().map(|kind| Phrase::from(kind.line())));
    lines
}

fn impact(facts: &Facts<'_>, incident: &Incident, report: &IncidentDiagnosis) -> Vec<Phrase> {
    let subject = &incident.subject;
    let all_members = facts.sources.incident.members(facts.sources.report);
    let members = redaction::members(all_members.clone(), &facts.sources.scope);
    let is_group = subject.is_group() && !members.is_empty();
    let mut sentences = vec![if is_group {
        let names = members
            .iter()
            .take(MAX_NAMED_WORKLOADS)
            .map(|member| member.resource.label(""));
        let more = (members.len() > MAX_NAMED_WORKLOADS).then(|| "…".to_owned());
        phrase!(
            "Affected workloads ({}): {}.",
            members.len(),
            Vec::from_iter(names.chain(more)).join(", ")
        )
    } else {
        phrase!("{} was affected.", label(subject, subject))
    }];
    if let Some(length) = incident.outage_length().filter(|length| length.is_positive()) {
        sentences.push(phrase!("The outage lasted {}.", duration::format(length)));
    }
    if let Some(replicas) = report.replicas.filter(|replicas| replicas.ready < replicas.desired) {
        sentences.push(phrase!(
            "{} of {} replicas were ready.",
            replicas.ready,
            replicas.desired
        ));
    }
    sentences.extend(worst_figures(subject, report));
    let is_foreign = |member: &&IncidentMember| member.resource.namespace != subject.namespace;
    let foreign = all_members.iter().filter(is_foreign).count();
    if !is_group && !subject.namespace.is_empty() {
        match foreign {
            0 => {}
            1 => sentences.push(phrase!("1 workload in another namespace was affected.")),
            _ => sentences.push(phrase!("{foreign} workloads in other namespaces were affected.")),
        }
    }
    let others: Vec<_> = report.affected.iter().map(|other| label(subject, other)).collect();
    if !is_group && !others.is_empty() {
        sentences.push(phrase!("Also affected: {}.", others.join(", ")));
    }
    sentences
}

/// Returns a sentence for each signal that tells what users have lost. The graph of an incident
/// has only the objects of its namespace.
fn worst_figures<'a>(subject: &'a ResourceRef, report: &'a IncidentDiagnosis) -> impl Iterator<Item = Phrase> + 'a {
    let all = report.graph.iter().flat_map(|graph| &graph.series);
    let own = all.filter(|series| series.resource.namespace == subject.namespace);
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
                Some(phrase!(
                    "{} of the requests to {name} failed, and {} at worst.",
                    format(overall),
                    format(1.0 - worst)
                ))
            }
            Signal::SuccessRatio if worst < before => Some(phrase!(
                "Up to {} of the requests to {name} failed.",
                format(1.0 - worst)
            )),
            Signal::ReadyReplicas if worst < before => Some(phrase!(
                "The ready replicas of {name} fell from {} to {}.",
                format(before),
                format(worst)
            )),
            Signal::LatencyP90 | Signal::LatencyMean if worst > 2.0 * before => Some(phrase!(
                "The latency of {name} rose from {} to {}.",
                format(before),
                format(worst)
            )),
            _ => None,
        }
    })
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
            worst_figures(&crate::storage::wire::resource(&incident().spec.resource), &report).collect::<Vec<_>>(),
            [
                "The ready replicas of checkout fell from 3 to 0.",
                "Up to 91 % of the requests to web failed."
            ]
        );
    }
}
