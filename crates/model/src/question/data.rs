//! The facts of an incident as text. Every text of the cluster is quoted, and each section has its
//! own size limit, so that a long one cannot displace another.

use crate::{Facts, text::quoted, was_tried};
use opsdeck_api::{
    ResourceRef,
    alert::IncidentAlert,
    clue::IncidentClue,
    diagnosis::{IncidentChange, IncidentDiagnosis, IncidentEvidence, IncidentPod, KubernetesEvent},
    fix::Fix,
    graph::{IncidentGraph, SeriesView},
    stored_log::IncidentLog,
};
use opsdeck_domain::incidents::evidence::report::headline;

const MAX_LINE_BYTES: usize = 600;
/// The clues, the checks and the stack traces take their room from the log.
const MAX_LOG_BYTES: usize = 4500;
/// Leaves room for the changes of fields.
const MAX_COMMITS: usize = 3;

pub(super) fn incident(facts: &Facts) -> String {
    let diagnosis = &facts.diagnosis;
    let commits = diagnosis.commits.iter().take(MAX_COMMITS).map(|it| it.summary());
    let changes = commits.chain(diagnosis.changes.iter().map(change));
    let is_in_log = |fact: &&IncidentEvidence| is_in_log(&fact.text, diagnosis.log.as_ref());
    let evidence = diagnosis.evidence.iter().filter(|fact| !is_in_log(fact));
    let evidence = evidence.map(|fact| format!("{}: {}", fact.source, fact.text));
    let checks = (diagnosis.ruled_out.iter()).map(|it| format!("{}: {}", it.check.label(), it.text));
    let clues = section("Clues, most telling first", 1300, diagnosis.clues.iter().map(clue))
        + &section("Ruled out", 400, checks);
    let traced = diagnosis.logs().filter(|log| log.trace.is_some());
    let traces = section(
        "Stack traces, innermost frame first",
        1500,
        traced.flat_map(IncidentLog::summary),
    );
    let log_bytes = MAX_LOG_BYTES.saturating_sub(clues.len() + traces.len());
    [
        section("Incident", 1300, summary(facts)),
        finding_of_rules(facts),
        section("Changes, most likely cause first", 1800, changes),
        section("Evidence", 1300, evidence),
        clues,
        traces,
        section("Pods", 700, diagnosis.pods.iter().map(pod)),
        section("Events, newest first", 1500, diagnosis.events.iter().map(event)),
        section("Alerts", 700, diagnosis.alerts.iter().map(alert)),
        section("Also affected", 400, diagnosis.affected.iter().map(object)),
        diagnosis.log.as_ref().map(|it| log(it, log_bytes)).unwrap_or_default(),
    ]
    .concat()
}

pub(super) fn finding_of_rules(facts: &Facts) -> String {
    section("Finding of the rules", 1300, finding(&facts.diagnosis))
}

/// Returns an empty text if no fix was tried.
pub(super) fn tried_fixes(facts: &Facts) -> String {
    let fixes = facts.fixes.iter().filter(|fix| was_tried(fix));
    section("Fixes that were tried, newest first", 2000, fixes.flat_map(fix))
}

/// Lists the first items that fit, and counts the others. Returns an empty text without items.
pub(super) fn section(heading: &str, max_bytes: usize, items: impl IntoIterator<Item = String>) -> String {
    let lines: Vec<_> = items.into_iter().map(|item| line(&item)).collect();
    if lines.is_empty() {
        return String::new();
    }
    let (kept, dropped) = lines.split_at(count_fitting(lines.iter(), max_bytes));
    format!("{heading}:\n{}{}\n", kept.concat(), left_out(dropped.len(), "more"))
}

/// Keeps the lines that are closest to the deciding one, or else the last lines.
fn log(log: &IncidentLog, max_bytes: usize) -> String {
    let lines: Vec<_> = log.lines.iter().map(|text| line(text)).collect();
    let center = log.deciding_line.unwrap_or(lines.len());
    let mut kept: Vec<_> = (0..lines.len()).collect();
    kept.sort_by_key(|index| index.abs_diff(center));
    kept.truncate(count_fitting(kept.iter().map(|&index| &lines[index]), max_bytes));
    let (Some(&first), Some(&last)) = (kept.iter().min(), kept.iter().max()) else {
        return String::new();
    };
    let run = if log.previous { ", before its restart" } else { "" };
    format!(
        "Log of {}{run}:\n{}{}\n",
        quoted(&format!("container {} in pod {}", log.container, log.pod), 200),
        lines[first..=last].concat(),
        left_out(log.total_lines.max(lines.len()) - kept.len(), "other lines"),
    )
}

fn line(text: &str) -> String {
    quoted(text, MAX_LINE_BYTES) + "\n"
}

fn count_fitting<'a>(lines: impl Iterator<Item = &'a String>, max_bytes: usize) -> usize {
    let totals = lines.scan(0, |total, line| {
        *total += line.len();
        Some(*total)
    });
    totals.take_while(|&total| total <= max_bytes).count()
}

fn left_out(count: usize, noun: &str) -> String {
    match count {
        0 => String::new(),
        _ => format!("({count} {noun} left out)\n"),
    }
}

fn is_in_log(text: &str, log: Option<&IncidentLog>) -> bool {
    let deciding = log.and_then(|log| log.lines.get(log.deciding_line?));
    deciding.is_some_and(|line| line.trim() == text.trim())
}

fn summary(facts: &Facts) -> impl Iterator<Item = String> {
    let diagnosis = &facts.diagnosis;
    let replicas = (diagnosis.replicas).map(|count| format!("{} of {} replicas are ready", count.ready, count.desired));
    let lines = [
        Some(object(&facts.resource)),
        Some(facts.title.clone()),
        replicas,
        diagnosis.revision.map(|revision| format!("revision {revision}")),
        diagnosis.checked_at.as_ref().map(|time| format!("checked at {time}")),
        diagnosis.gone_since.as_ref().map(|time| format!("gone since {time}")),
    ];
    let signals = diagnosis.graph.iter().flat_map(IncidentGraph::views);
    let signals: Vec<_> = signals.map(SeriesView::summary).collect();
    lines.into_iter().flatten().chain(signals)
}

fn finding(diagnosis: &IncidentDiagnosis) -> impl Iterator<Item = String> {
    let cause = Some(diagnosis.cause.clone()).filter(|cause| !cause.is_empty());
    let advice = diagnosis
        .fix
        .as_ref()
        .filter(|fix| !fix.text.is_empty())
        .map(|fix| format!("Advice: {}", fix.marked_text()));
    cause.into_iter().chain(advice)
}

pub(super) fn object(resource: &ResourceRef) -> String {
    match resource.namespace.as_str() {
        "" => format!("{} {}", resource.kind, resource.name),
        namespace => format!("{} {namespace}/{}", resource.kind, resource.name),
    }
}

fn timed(time: Option<&str>, text: String) -> String {
    match time {
        Some(time) => format!("{time} {text}"),
        None => text,
    }
}

fn change(change: &IncidentChange) -> String {
    let values = match (change.from.as_deref(), change.to.as_deref()) {
        (None, None) => String::new(),
        (from, to) => format!(" from {} to {}", from.unwrap_or("(not set)"), to.unwrap_or("(not set)")),
    };
    let text = format!("{}: {} changed{values}", object(&change.resource), change.field);
    timed(change.time.as_deref(), text)
}

fn clue(clue: &IncidentClue) -> String {
    let reasons: String = clue.reasons.iter().map(|it| format!("; {}", it.text())).collect();
    let text = format!("{} ({}x{reasons}): {}", clue.source, clue.count, headline(&clue.text));
    timed(clue.first_time.as_deref(), text)
}

fn pod(pod: &IncidentPod) -> String {
    let ready = if pod.ready { "ready" } else { "not ready" };
    let node = pod.node.as_ref().map(|node| format!(", on node {node}"));
    let (name, status, restarts) = (&pod.name, &pod.status, pod.restarts);
    format!(
        "{name}: {status}, {ready}, {restarts} restarts{}",
        node.unwrap_or_default()
    )
}

fn event(event: &KubernetesEvent) -> String {
    let text = format!(
        "{} {} ({}x): {}",
        event.object, event.reason, event.count, event.message
    );
    timed(event.time.as_deref(), text)
}

fn alert(alert: &IncidentAlert) -> String {
    let state = if alert.ends_at.is_some() { "ended" } else { "firing" };
    format!("{} {} ({state}): {}", alert.starts_at, alert.name, alert.summary)
}

pub(super) fn title_and_actions(fix: &Fix) -> String {
    let actions = fix.actions.iter().map(|action| {
        let params: Vec<_> = action
            .params
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        format!("{}({})", action.kind, params.join(", "))
    });
    format!("{}: {}", fix.title, actions.collect::<Vec<_>>().join(", "))
}

/// Returns what was tried, how it ended, and the output of its diagnostic commands.
fn fix(fix: &Fix) -> Vec<String> {
    let outputs = fix.operations.iter().filter_map(|operation| operation.output.as_ref());
    let mut lines = vec![
        title_and_actions(fix),
        format!("Result: {:?}. {}", fix.state, fix.message),
    ];
    lines.extend(outputs.map(|output| format!("Output: {output}")));
    lines
}
