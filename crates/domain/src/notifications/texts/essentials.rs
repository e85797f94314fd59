//! Selects the facts for a chat or a mail, whose first message must fit the screen of a phone.
//! Pagers and webhooks keep all facts, and the page of the incident has them too.

use super::{figures, message::IncidentFacts};
use crate::formats::text::{GAP, clean, shorten, shorten_middle};
use jiff::Timestamp;
use opsdeck_api::{
    ResourceRef,
    diagnosis::{Certainty, IncidentChange, IncidentDiagnosis, UnreadKind},
};

const MAX_EVIDENCE_CHARS: usize = 160;
const MAX_CHANGE_CHARS: usize = 300;
pub(super) const MAX_NAMES: usize = 4;

/// `report` must be limited to the scope of the channel already.
pub(super) fn select(facts: &mut IncidentFacts, report: &IncidentDiagnosis, now: Timestamp) {
    let home = facts.resource.namespace.clone();
    // An outdated report has given no impact.
    if !facts.impact.is_empty() {
        facts.impact = figures::main_impact(report, now);
    }
    if !facts.is_over && report.gone_since.is_none() {
        facts.affected = affected(report, &home);
    }
    facts.evidence = excerpt(&facts.evidence);
    facts.changes = suspects(report, &home);
    facts.ruled_out.clear();
    let is_unknown = report.certainty.is_none_or(|it| it == Certainty::Unknown);
    if !is_unknown {
        facts.clues.truncate(1);
    }
    // Only without a cause and a suspect can an unrelated or an unseen change be the best lead.
    if is_unknown && facts.changes.is_empty() && !facts.is_over {
        facts.other_changes.truncate(1);
        facts.unchecked = clean(&report.unread.first().map(UnreadKind::line).unwrap_or_default());
    } else {
        facts.other_changes.clear();
    }
}

/// Keeps the first and the last words of a long error, because its reason often stands at the end.
pub(super) fn excerpt(error: &str) -> String {
    let short = shorten_middle(error, MAX_EVIDENCE_CHARS);
    let Some((start, end)) = short.split_once(GAP) else {
        return short;
    };
    if short == error {
        return short;
    }
    let start = start.rsplit_once(' ').map_or(start, |(words, _)| words);
    let end = end.split_once(' ').map_or(end, |(_, words)| words);
    format!("{start}{GAP}{end}")
}

/// Returns a text such as `cart, search/web and 3 more; 2 workloads of other teams`.
fn affected(report: &IncidentDiagnosis, home: &str) -> String {
    let name = |object: &ResourceRef| {
        if object.namespace == home || object.namespace.is_empty() {
            return object.name.clone();
        }
        format!("{}/{}", object.namespace, object.name)
    };
    let names: Vec<_> = report.affected.iter().take(MAX_NAMES).map(name).collect();
    let mut parts = vec![listed(&names, report.affected_count)];
    match report.affected_elsewhere.unwrap_or(0) {
        0 => {}
        1 => parts.push("1 workload of another team".into()),
        count => parts.push(format!("{count} workloads of other teams")),
    }
    parts.retain(|part| !part.is_empty());
    clean(&parts.join("; "))
}

/// Joins the first names of `total` objects, and counts the rest.
pub(super) fn listed(names: &[String], total: usize) -> String {
    match total.saturating_sub(names.len()) {
        0 => names.join(", "),
        rest if names.is_empty() => format!("{rest} more"),
        rest => format!("{} and {rest} more", names.join(", ")),
    }
}

/// Returns the first suspected commit, and the first suspected change.
fn suspects(report: &IncidentDiagnosis, home: &str) -> Vec<String> {
    let commit = report.commits.first();
    let mut lines = Vec::from_iter(commit.map(|commit| clean(commit.summary().trim())));
    let mut suspects = report.changes.iter().filter(|change| change.is_suspect());
    if let Some(first) = suspects.next() {
        let line = shorten(&change_line(first, home), MAX_CHANGE_CHARS);
        lines.push(match suspects.count() {
            0 => line,
            rest => format!("{line} (and {rest} more)"),
        });
    }
    lines
}

/// Names the repository of an image only once: `image example.com/web:1.9 → 2.0`.
fn change_line(change: &IncidentChange, home: &str) -> String {
    let mut line = change.line();
    if let (Some(from), Some(to)) = (&change.from, &change.to)
        && let Some((repository, tag)) = to.rsplit_once(':')
        && change.field.ends_with(".image")
        && from.rsplit_once(':').is_some_and(|(former, _)| former == repository)
    {
        line = line.replacen(&format!("→ {to}"), &format!("→ {tag}"), 1);
    }
    // The parts are masked on their own, because a name can look like that of a credential.
    format!("{}: {}", clean(&change.resource.label(home)), clean(&line)).replace('\n', " ")
}
