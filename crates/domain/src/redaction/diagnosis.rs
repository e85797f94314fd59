//! The report of an incident, and the insight that repeats it as text.

use super::{contains, mask, scope_of};
use crate::{
    incidents::report::{self as stored, MAX_AFFECTED},
    stored::keys::REPORT,
};
use opsdeck_api::{
    ResourceRef,
    access::Scope,
    diagnosis::{IncidentDiagnosis, IncidentEvent},
    insight::{QuotedEvidence, RULES_PROVIDER},
};
use opsdeck_resources::{AIInsight, AIInsightStatus, Issue, Typed as _};
use serde_json::json;

const RUNBOOK_ANNOTATIONS: [&str; 2] = [
    "platform.chatcli.io/candidate-runbooks",
    "platform.chatcli.io/runbook-context",
];

/// Returns the report of an incident without what it says about objects outside the scope.
pub fn report(issue: &Issue, insight: Option<&AIInsight>, scope: &Scope) -> IncidentDiagnosis {
    let report = stored::of(issue, insight);
    match scope {
        Scope::Cluster => report,
        Scope::Namespaces(_) => limit_report(report, insight, scope),
    }
}

/// Limits the texts and the report of an insight.
pub fn insight(insight: &AIInsight) -> Option<AIInsight> {
    if insight.spec.provider != RULES_PROVIDER {
        return insight_of_operator(insight);
    }
    let (scope, full) = (scope_of(insight), stored::stored(insight));
    let limited = limit_report(full.clone(), Some(insight), &scope);
    let mut status = insight.status.clone();
    if let Some(status) = &mut status {
        limit_status(status, &affected(&full, Some(insight)), &scope);
    }
    (limited != full || status != insight.status).then(|| {
        let mut copy = AIInsight {
            status,
            ..insight.clone()
        };
        let annotations = copy.metadata.annotations.get_or_insert_default();
        annotations.insert(REPORT.into(), json!(limited).to_string());
        copy
    })
}

/// Removes the incidents and the runbooks that the ChatCLI operator collects in all namespaces.
fn insight_of_operator(insight: &AIInsight) -> Option<AIInsight> {
    let has_cascade = (insight.status.iter()).any(|status| !status.cascade_analysis.is_empty());
    let has_runbooks = RUNBOOK_ANNOTATIONS.iter().any(|key| insight.annotation(key).is_some());
    (has_cascade || has_runbooks).then(|| {
        let mut copy = insight.clone();
        if let Some(status) = &mut copy.status {
            status.cascade_analysis.clear();
        }
        if let Some(annotations) = &mut copy.metadata.annotations {
            annotations.retain(|key, _| !RUNBOOK_ANNOTATIONS.contains(&key.as_str()));
        }
        copy
    })
}

fn limit_report(mut report: IncidentDiagnosis, insight: Option<&AIInsight>, scope: &Scope) -> IncidentDiagnosis {
    let (mut own, foreign): (Vec<_>, Vec<_>) = affected(&report, insight)
        .into_iter()
        .partition(|object| includes(scope, object));
    // Rules quote the logs and events of affected objects, and a fact does not tell its namespace.
    if !foreign.is_empty() || own.len() < report.affected_count {
        report.evidence.clear();
        report.affected_count = own.len();
        own.truncate(MAX_AFFECTED);
        report.affected = own;
    }
    let (own_pods, foreign_pods): (Vec<_>, Vec<_>) =
        (report.pods.into_iter()).partition(|pod| scope.contains(&pod.namespace));
    report.pods = own_pods;
    let is_foreign = |event: &IncidentEvent| {
        let pod = event.object.strip_prefix("Pod ");
        foreign_pods.iter().any(|foreign| Some(foreign.name.as_str()) == pod)
    };
    report.events.retain(|event| !is_foreign(event));
    report.log = report.log.filter(|log| scope.contains(&log.namespace));
    report.changes.retain(|change| includes(scope, &change.resource));
    // The notice names Secrets and repositories of the installation.
    report.commit_notice = None;
    if let Some(graph) = &mut report.graph {
        graph.series.retain(|series| includes(scope, &series.resource));
    }
    report.graph.take_if(|graph| graph.series.is_empty());
    if let Some(fix) = &mut report.fix {
        fix.command = fix.command.take().filter(|command| is_own_command(command, scope));
        mask([&mut fix.text], scope);
    }
    let facts = report.evidence.iter_mut().map(|fact| &mut fact.text);
    mask(facts.chain([&mut report.cause]), scope);
    report
}

fn limit_status(status: &mut AIInsightStatus, affected: &[ResourceRef], scope: &Scope) {
    let is_foreign = |object: &ResourceRef| !includes(scope, object);
    if affected.iter().any(is_foreign) {
        status.analysis = QuotedEvidence::split(&status.analysis).0;
        status.log_analysis.clear();
        let is_own = |line: &&str| stored::parse_resource(line).is_some_and(|object| !is_foreign(&object));
        let own: Vec<_> = status.blast_radius_prediction.lines().filter(is_own).collect();
        status.blast_radius_prediction = own.join("\n");
    }
    for recommendation in &mut status.recommendations {
        if let Some((text, command)) = recommendation.split_once('\n')
            && !is_own_command(command, scope)
        {
            *recommendation = text.to_owned();
        }
    }
    let actions = status.suggested_actions.iter_mut();
    let texts = actions.flat_map(|action| [&mut action.name, &mut action.description]);
    mask(texts.chain(&mut status.recommendations), scope);
    mask([&mut status.analysis], scope);
}

/// Returns all affected objects. The report has only the first ones, and is written after the
/// status of the insight.
fn affected(report: &IncidentDiagnosis, insight: Option<&AIInsight>) -> Vec<ResourceRef> {
    let diagnosed = insight.filter(|insight| insight.spec.provider == RULES_PROVIDER);
    let status = diagnosed.and_then(|insight| insight.status.as_ref());
    let lines = status
        .into_iter()
        .flat_map(|status| status.blast_radius_prediction.lines());
    let others = lines.filter_map(stored::parse_resource);
    let others = others.filter(|object| !report.affected.contains(object));
    report.affected.iter().cloned().chain(others).collect()
}

fn includes(scope: &Scope, object: &ResourceRef) -> bool {
    contains(scope, &object.kind, &object.namespace, &object.name)
}

/// Returns whether each `-n NAMESPACE` of a command is within the scope.
fn is_own_command(command: &str, scope: &Scope) -> bool {
    let words = || command.split_whitespace();
    (words().zip(words().skip(1))).all(|(flag, namespace)| flag != "-n" || scope.contains(namespace))
}
