//! The finding of a model, as news for the channels that know its incident.
//!
//! It is sent like a note, so it reaches no pager.

use crate::{
    formats::text::{inert, shorten},
    investigations::Run,
    notifications::record::EntrySubject,
};
use jiff::Timestamp;
use opsdeck_api::finding::ModelFinding;

/// All lines fit into the text of a message.
const MAX_LINE_CHARS: usize = 300;

/// The part of a finding that channels may get.
#[derive(Clone, Debug)]
pub struct Announcement {
    pub(crate) subject: EntrySubject,
    pub(crate) at: Timestamp,
    lines: Vec<String>,
}

impl Announcement {
    /// Returns None until the run has a finding.
    pub fn of(name: &str, run: &Run, sends_words: bool) -> Option<Self> {
        let finding = run.finding.as_ref()?;
        let stance = match &finding.stance {
            Some(stance) if stance.opposes => "It advises against the fix that it was shown.",
            Some(_) => "It has no objection to the fix that it was shown.",
            None => "It has judged no fix.",
        };
        let mut lines = vec![format!(
            "The model {} has investigated, and can be wrong. {stance}",
            run.model
        )];
        if sends_words && !run.has_read_source() {
            lines.extend(words(finding));
        }
        let opposes = finding.stance.as_ref().is_some_and(|stance| stance.opposes);
        let subject = if opposes {
            EntrySubject::Objection(name.to_owned())
        } else {
            EntrySubject::Finding(name.to_owned())
        };
        Some(Self {
            subject,
            at: run.steps.last().map_or(run.started_at, |step| step.at),
            lines,
        })
    }
}

pub(crate) fn text(findings: &[Announcement], subject: &EntrySubject) -> Option<String> {
    Some(
        findings
            .iter()
            .find(|finding| finding.subject == *subject)?
            .lines
            .join("\n"),
    )
}

fn words(finding: &ModelFinding) -> Vec<String> {
    let quote = finding.quotes.first().map(|quote| &quote.text);
    let cause = if quote.is_some() {
        "Its cause"
    } else {
        "Its cause, unverified"
    };
    let parts = [
        ("Its reason", finding.stance.as_ref().map(|stance| &stance.reason)),
        (cause, Some(&finding.cause)),
        ("It quotes", quote),
        ("It advises", Some(&finding.advice)),
    ];
    let line = |(label, text): (&str, Option<&String>)| {
        let text = shorten(&inert(text?), MAX_LINE_CHARS);
        (!text.is_empty()).then(|| format!("{label}: {text}"))
    };
    parts.into_iter().filter_map(line).collect()
}
