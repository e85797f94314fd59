//! The report of an incident, and the insight that repeats it as text.

use super::{includes, mask_objects, scope_of};
use crate::{
    incidents::evidence::{
        errors,
        report::{self as stored, MAX_AFFECTED},
    },
    storage::stored::keys::REPORT,
};
use opsdeck_api::{
    ResourceRef, WorkloadKind,
    access::Scope,
    diagnosis::{EvidenceOrigin, IncidentDiagnosis, KubernetesEvent},
    insight::{QuotedEvidence, RULES_PROVIDER},
    member::IncidentMember,
};
use opsdeck_resources::{AIInsight, AIInsightStatus, Issue, Typed as _};
use serde_json::json;

const RUNBOOK_ANNOTATIONS: [&str; 2] = [
    "platform.chatcli.io/candidate-runbooks",
    "platform.chatcli.io/runbook-context",
];

/// Returns the report of an incident without what it says about objects outside the scope.
pub fn report(issue: &Issue, insight: Option<&AIInsight>, scope: &Scope) -> IncidentDiagnosis {
    limited(
        stored::of(issue, insight),
        insight,
        scope,
        &Scope::Namespaces(Vec::new()),
    )
}

/// Limits a report for a caller who may read the live logs of the namespaces in `logs`.
pub(crate) fn limited(
    mut report: IncidentDiagnosis,
    insight: Option<&AIInsight>,
    scope: &Scope,
    logs: &Scope,
) -> IncidentDiagnosis {
    errors::limit_context(&mut report, logs);
    let mut report = match scope {
        Scope::Cluster => report,
        Scope::Namespaces(_) => limit_report(report, insight, scope),
    };
    report.mentions = None;
    report.command_facts = None;
    report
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
        limit_status(status, &full, &limited, &affected(&full, Some(insight)), &scope);
    }
    (limited != full || stored::has_stale_members(insight) || status != insight.status).then(|| {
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

/// Returns the workloads of a shared incident that are within the scope.
pub fn members(mut members: Vec<IncidentMember>, scope: &Scope) -> Vec<IncidentMember> {
    members.retain(|member| includes(scope, &member.resource));
    for member in &mut members {
        let mask = |text: &str| mask_objects(text, None, scope).into_owned();
        member.detail = member.detail.as_ref().map(|detail| detail.edited(mask));
        member.error = member.error.as_deref().map(mask);
    }
    members
}

fn limit_report(mut report: IncidentDiagnosis, insight: Option<&AIInsight>, scope: &Scope) -> IncidentDiagnosis {
    let (mut own, foreign): (Vec<_>, Vec<_>) = affected(&report, insight)
        .into_iter()
        .partition(|object| includes(scope, object));
    let is_complete = own.len() + foreign.len() >= report.affected_count;
    limit_facts(&mut report, is_complete.then_some(foreign.as_slice()), scope);
    if !foreign.is_empty() || !is_complete {
        let workloads = foreign.iter().filter(|object| WorkloadKind::is_top_level(&object.kind));
        report.affected_elsewhere = Some(workloads.count()).filter(|count| *count > 0);
        report.affected_count = own.len();
        own.truncate(MAX_AFFECTED);
        report.affected = own;
    }
    let (own_pods, foreign_pods): (Vec<_>, Vec<_>) =
        (report.pods.into_iter()).partition(|pod| scope.contains(&pod.namespace));
    report.pods = own_pods;
    let is_foreign = |event: &KubernetesEvent| {
        let pod = event.object.strip_prefix("Pod ");
        foreign_pods.iter().any(|foreign| Some(foreign.name.as_str()) == pod)
    };
    report.events.retain(|event| !is_foreign(event));
    report.retain_logs(|log| scope.contains(&log.namespace));
    report.members = members(report.members, scope);
    report.changes.retain(|change| includes(scope, &change.resource));
    report.path.retain(|step| includes(scope, &step.resource));
    for step in &mut report.path {
        step.depends_on.take_if(|needed| !includes(scope, needed));
    }
    // The notice names Secrets and repositories of the installation.
    report.commit_notice = None;
    if let Some(graph) = &mut report.graph {
        graph.series.retain(|series| includes(scope, &series.resource));
    }
    report.graph.take_if(|graph| graph.series.is_empty());
    let known = report.mentions.as_ref().map(|mentions| mentions.objects.clone());
    let facts = report.evidence.iter_mut().map(|fact| &mut fact.text);
    let advice = report.fix.iter_mut().map(|fix| &mut fix.text);
    let clues = (report.clues.iter_mut()).flat_map(|clue| [&mut clue.source, &mut clue.text]);
    let checks = report
        .ruled_out
        .iter_mut()
        .chain(&mut report.inconclusive)
        .map(|check| &mut check.text);
    for text in facts
        .chain(clues)
        .chain(checks)
        .chain(advice)
        .chain([&mut report.cause])
    {
        *text = mask_objects(text, known.as_deref(), scope).into_owned();
    }
    limit_commands(&mut report, scope);
    if let Some(mentions) = &mut report.mentions {
        mentions
            .command_namespace
            .take_if(|it| !it.is_empty() && !scope.contains(it));
        mentions.objects.retain(|object| includes(scope, object));
    }
    report
}

/// Removes a command that names a namespace outside the scope. The text of the fix must be masked
/// already.
fn limit_commands(report: &mut IncidentDiagnosis, scope: &Scope) {
    let Some(fix) = &mut report.fix else { return };
    let Some(facts) = &mut report.command_facts else {
        fix.command = None;
        return;
    };
    facts
        .quoted_creations
        .retain(|creation| fix.text.contains(creation.as_str()));
    if !includes_all(scope, &facts.namespaces) {
        fix.command = None;
        facts.namespaces.clear();
        facts.pipe.clear();
    }
}

/// Removes the foreign evidence, clues and checks. `foreign` has the affected objects outside the
/// scope, and is None if some of them are unknown.
fn limit_facts(report: &mut IncidentDiagnosis, foreign: Option<&[ResourceRef]>, scope: &Scope) {
    report.evidence.retain(|fact| match &fact.object {
        Some(object) => is_own_fact(object, fact.origin, &fact.text, foreign, scope),
        // A fact without an object can quote any of the affected ones.
        None => foreign.is_some_and(<[_]>::is_empty),
    });
    (report.clues).retain(|clue| is_own_fact(&clue.object, Some(clue.origin), &clue.text, foreign, scope));
    for checks in [&mut report.ruled_out, &mut report.inconclusive] {
        checks.retain(|check| is_own_fact(&check.object, None, &check.text, foreign, scope));
    }
}

fn is_own_fact(
    object: &ResourceRef,
    origin: Option<EvidenceOrigin>,
    text: &str,
    foreign: Option<&[ResourceRef]>,
    scope: &Scope,
) -> bool {
    // A controller can report on the objects of other namespaces, in any form. Pods have the name
    // of their workload as a prefix.
    let names = |other: &ResourceRef| {
        let is_name = |word: &str| {
            word.strip_prefix(&other.name)
                .is_some_and(|end| end.is_empty() || end.starts_with('-'))
        };
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"-.".contains(c));
        let mut words = words.flat_map(|word| word.split('.').chain([word.trim_end_matches('.')]));
        words.any(|word| is_name(word) || (!word.is_empty() && word == other.namespace))
    };
    // The caller can read the whole log of its own pod.
    let is_log = origin == Some(EvidenceOrigin::Log);
    includes(scope, object) && (is_log || foreign.is_some_and(|foreign| !foreign.iter().any(names)))
}

/// Limits the texts that repeat a report. They can be older or newer than the report.
fn limit_status(
    status: &mut AIInsightStatus,
    full: &IncidentDiagnosis,
    limited: &IncidentDiagnosis,
    affected: &[ResourceRef],
    scope: &Scope,
) {
    let known = full.mentions.as_ref().map(|mentions| mentions.objects.as_slice());
    let mask = |text: &str| {
        let is_in_report = text == full.cause || full.fix.as_ref().is_some_and(|fix| fix.text == text);
        mask_objects(text, known.filter(|_| is_in_report), scope).into_owned()
    };
    let has_foreign = !affected.iter().all(|object| includes(scope, object));
    if has_foreign {
        let is_own = |line: &&str| stored::parse_resource(line).is_some_and(|object| includes(scope, &object));
        let own: Vec<_> = status.blast_radius_prediction.lines().filter(is_own).collect();
        status.blast_radius_prediction = own.join("\n");
    }
    // The quotes in the texts do not tell their objects, so those of the report replace them.
    if has_foreign || full.evidence.iter().any(|fact| fact.object.is_some()) {
        let (logs, others) = stored::quotes(&limited.evidence);
        status.analysis = mask(&QuotedEvidence::split(&status.analysis).0) + &others;
        status.log_analysis = logs;
    } else {
        status.analysis = mask(&status.analysis);
    }
    let is_own_command = |command: &str| {
        let is_in =
            |report: &IncidentDiagnosis| report.fix.as_ref().and_then(|fix| fix.command.as_deref()) == Some(command);
        if is_in(full) {
            return is_in(limited);
        }
        // The status has the format of the operator, which has no place for facts.
        includes_all(scope, &stored::command_namespaces(command))
    };
    for recommendation in &mut status.recommendations {
        *recommendation = match recommendation.split_once('\n') {
            Some((text, command)) if is_own_command(command) => format!("{}\n{}", mask(text), mask(command)),
            Some((text, _)) => mask(text),
            None => mask(recommendation),
        };
    }
    for action in &mut status.suggested_actions {
        (action.name, action.description) = (mask(&action.name), mask(&action.description));
    }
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

fn includes_all(scope: &Scope, namespaces: &[String]) -> bool {
    namespaces.iter().all(|namespace| scope.contains(namespace))
}
