//! The summary of a post-mortem: what broke, for how long, why, and who did what.

use super::content::Facts;
use crate::{
    fixes::{FixRecord, FixState, view},
    formats::duration,
    incidents::record::{ending::Ending, incident::Incident},
};
use opsdeck_api::{
    Phrase,
    diagnosis::Blame,
    history::{FixStep, Happening, IncidentEvent, OUTSIDER},
    phrase,
};
use opsdeck_resources::moment;

/// The section "Fixes" and the timeline have all of them.
const MAX_FIXES: usize = 5;
const MAX_ACTIONS: usize = 8;

/// Returns the sentences of each paragraph.
pub(super) fn paragraphs(facts: &Facts<'_>, incident: &Incident, events: &[IncidentEvent]) -> Vec<Vec<Phrase>> {
    let mut paragraphs = vec![
        vec![phrase!("{}.", facts.problem()), length(incident)],
        reason(facts, incident),
        responses(incident, events),
    ];
    paragraphs.extend(fixes(facts));
    paragraphs.push(Vec::from_iter(ending(facts, incident, events)));
    paragraphs.retain(|sentences| !sentences.is_empty());
    paragraphs
}

fn length(incident: &Incident) -> Phrase {
    let outage = &incident.outage;
    let (start, end) = (outage.began_at, outage.ended_at.unwrap_or(outage.began_at));
    let length = duration::format(outage.duration().unwrap_or_default());
    let from = start.strftime("%F %H:%M").to_string();
    let is_same_day = from.starts_with(&end.strftime("%F").to_string());
    let to = end.strftime(if is_same_day { "%H:%M" } else { "%F %H:%M" });
    if incident.state.is_closed_early() {
        phrase!(
            "It began at {} UTC, and had not ended when the incident was resolved {} later.",
            from,
            length
        )
    } else if outage.served.is_empty() {
        phrase!("The outage lasted {}, from {} to {} UTC.", length, from, to)
    } else {
        phrase!(
            "{} outages lasted {} in all, from {} to {} UTC.",
            outage.served.len() + 1,
            length,
            from,
            to
        )
    }
}

/// Prefers the words of a person, and then the suspected change, because the diagnosis describes
/// the present.
fn reason(facts: &Facts<'_>, incident: &Incident) -> Vec<Phrase> {
    let sources = &facts.sources;
    if let Some(correction) = &incident.responses.correction
        && let Some(cause) = &correction.cause
    {
        return vec![phrase!("Cause according to {}: {}", correction.by, cause).into_sentence()];
    }
    let report = sources.incident.report(sources.report, &sources.scope);
    let phrases = sources.incident.phrases(sources.report);
    let mut suspects = report.changes.iter().filter(|change| change.is_suspect());
    let Some(first) = suspects.next() else {
        return vec![match report.cause.as_str() {
            "" => phrase!("The cause is unknown."),
            cause => phrases.get(cause),
        }];
    };
    let object = match suspects.filter(|change| change.summary == first.summary).count() {
        0 => Phrase::verbatim(first.resource.label(&incident.subject.namespace)),
        others => phrase!("{} workloads", others + 1),
    };
    let change = phrases.get(&first.summary);
    let mut sentences = vec![match &first.manager {
        Some(manager) => phrase!("It began after {} changed {}: {}.", manager, object, change),
        None => phrase!("It began after a change of {}: {}.", object, change),
    }];
    if first.blame == Some(Blame::Time) {
        sentences.push(phrase!("Only the timing points to this change."));
    }
    sentences
}

/// Returns the first page, and the decisions of people apart from their approvals.
fn responses(incident: &Incident, events: &[IncidentEvent]) -> Vec<Phrase> {
    let delay = |event: &IncidentEvent| {
        let at = moment::parse(&event.at).unwrap_or_default();
        duration::format(at.duration_since(incident.outage.began_at).max(Default::default()))
    };
    let page = events
        .iter()
        .find(|event| matches!(event.kind, Happening::Paged { .. }));
    let mut sentences = Vec::from_iter(page.map(|page| phrase!("Opsdeck paged after {}.", delay(page))));
    if let Some(first) = events
        .iter()
        .find(|event| event.kind == Happening::Acknowledged && !event.actor.name.is_empty())
    {
        sentences.push(match first.actor.name.as_str() {
            OUTSIDER => phrase!("Another team acknowledged it after {}.", delay(first)),
            name => phrase!("{} acknowledged it after {}.", name, delay(first)),
        });
    }
    let is_decision = |event: &&IncidentEvent| match &event.kind {
        Happening::Fix { step, .. } => *step == FixStep::Rejected,
        Happening::Assigned { .. } | Happening::Declared | Happening::FixReported => true,
        Happening::Reopened => event.is_by_person(),
        _ => false,
    };
    sentences.extend(events.iter().filter(is_decision).take(MAX_ACTIONS).map(with_note));
    sentences
}

fn fixes(facts: &Facts<'_>) -> Vec<Vec<Phrase>> {
    let attempts: Vec<_> = facts.applied_records().filter(FixRecord::is_attempt).collect();
    let mut paragraphs: Vec<_> = attempts.iter().take(MAX_FIXES).map(describe_fix).collect();
    if let Some(more) = attempts.get(MAX_FIXES..).filter(|more| !more.is_empty()) {
        paragraphs.push(vec![phrase!("Further fixes: {}.", more.len())]);
    }
    paragraphs
}

fn describe_fix(record: &FixRecord) -> Vec<Phrase> {
    let phrases = view::phrases(record);
    let title = phrases.get(&record.title());
    let mut sentences = vec![match record.state() {
        FixState::Fixed => phrase!("Fix: {}.", title),
        FixState::Undone => phrase!("Undone fix: {}.", title),
        FixState::Failed => phrase!("Failed fix: {}.", title),
        _ => phrase!("Fix without a proven effect: {}.", title),
    }];
    match record.approved_by() {
        _ if record.approval.as_ref().is_some_and(|approval| approval.is_automatic) => {
            sentences.push(phrase!("A policy approved it automatically."));
        }
        names if names.is_empty() => {}
        names => sentences.push(phrase!("Approved by {}.", names)),
    }
    if record.state() == FixState::Undone {
        sentences.push(phrases.get(&record.message));
    }
    sentences
}

/// Returns None if a fix has ended the outage, because the summary names that fix.
fn ending(facts: &Facts<'_>, incident: &Incident, events: &[IncidentEvent]) -> Option<Phrase> {
    let resolved = events
        .iter()
        .rfind(|event| event.kind == Happening::Resolved && event.joined.is_none())?;
    let is_repaired = matches!(
        incident.state.closure()?.ending,
        Some(Ending::Fixed | Ending::Recovered)
    );
    if is_repaired && facts.proven_fix().is_some() {
        return None;
    }
    Some(with_note(resolved))
}

fn with_note(event: &IncidentEvent) -> Phrase {
    let sentence = match (event.note.as_str(), event.detail.as_str()) {
        ("", "") => event.text.clone(),
        ("", _) => phrase!("{} ({})", event.text, event.detail),
        (note, _) if event.text.contains(": ") => phrase!("{} ({})", event.text, note),
        (note, _) => phrase!("{}: {}", event.text, note),
    };
    sentence.into_sentence()
}
