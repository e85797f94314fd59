//! Decides which clues and checks a short text adds to its cause and its evidence.

use super::{clues::have_same_words, deciding_line};
use crate::formats::text::GAP;
use opsdeck_api::{
    clue::{ClueReason, IncidentCheck, IncidentClue},
    diagnosis::{Certainty, IncidentDiagnosis},
};
use std::collections::BTreeSet;

/// The reason can be in any line of such a record.
const MAX_LINES_OF_SHORT_RECORD: usize = 3;

/// The parts of a text about a problem that precede its clues.
#[derive(Clone, Copy, Debug)]
pub struct Told<'a> {
    pub certainty: Option<Certainty>,
    /// The cause and the quoted part of the evidence.
    pub text: &'a str,
    /// The whole deciding fact.
    pub evidence: &'a str,
    /// The input is only a log, so nothing else can tell which of its errors matters.
    pub is_bare_log: bool,
}

/// The clues and the checks that are worth showing.
#[derive(Debug, Default)]
pub struct Additions<'a> {
    pub clues: Vec<&'a IncidentClue>,
    pub ruled_out: &'a [IncidentCheck],
}

impl<'a> Additions<'a> {
    pub fn select(told: Told<'_>, clues: &'a [IncidentClue], checks: &'a [IncidentCheck]) -> Self {
        if told.certainty == Some(Certainty::Shown) {
            return Self::default();
        }
        let mut said: BTreeSet<String> = words(told.text).collect();
        let mut untold = Vec::new();
        for clue in clues.iter().filter(|clue| !told.contains(clue)) {
            let new: Vec<_> = words(&clue.text).filter(|word| !said.contains(word)).collect();
            let is_settled = told.certainty == Some(Certainty::Likely) && !told.is_bare_log;
            if new.is_empty() || (is_settled && is_weak(clue) && Some(clue) != clues.first()) {
                continue;
            }
            said.extend(new);
            untold.push(clue);
        }
        let mut is_explained = told.certainty != Some(Certainty::Unknown);
        if let Some(first) = clues.first()
            && told.contains(first)
            && !told.is_bare_log
            && untold.iter().all(|clue| is_weak(clue))
        {
            untold.clear();
            is_explained |= first.reasons.contains(&ClueReason::Specific) || first.reasons.contains(&ClueReason::Fatal);
        }
        Self {
            clues: untold,
            ruled_out: if is_explained { &[] } else { checks },
        }
    }

    /// Selects for a text that has the cause and the [`deciding_line`] of a report.
    pub fn of_report(report: &'a IncidentDiagnosis) -> Self {
        let told = Told {
            certainty: report.certainty,
            text: &format!("{}\n{}", report.cause, deciding_line(report)),
            evidence: report.evidence.first().map_or("", |fact| &fact.text),
            is_bare_log: false,
        };
        Self::select(told, &report.clues, &report.ruled_out)
    }

    /// Returns the checks as one line: `Memory: 41% of the limit; CPU: 0% throttled`.
    pub fn ruled_out_line(&self) -> String {
        let checks = self.ruled_out.iter();
        let parts: Vec<_> = checks.map(|it| format!("{}: {}", it.check.label(), it.text)).collect();
        parts.join("; ")
    }
}

impl Told<'_> {
    fn contains(&self, clue: &IncidentClue) -> bool {
        let headline = main_lines(&clue.text).join(GAP);
        let is_in = |text: &str| headline.split(GAP).all(|part| text.contains(part.trim()));
        let start = headline.split(GAP).next().unwrap_or_default();
        let is_evidence = self.evidence.trim_start().starts_with(start) && is_in(self.evidence);
        // An event repeats a status behind a label. Words after the evidence can give its reason.
        let label = clue.text.trim().strip_suffix(self.evidence.trim());
        let is_labeled = label.is_some_and(|label| label.ends_with(": ") && !label.trim().contains(' '));
        is_in(self.text) || is_evidence || is_labeled || have_same_words(self.evidence, &clue.text)
    }
}

/// Returns whether a clue only follows from another, is usual or ended, or has nothing but its
/// level to speak for it.
fn is_weak(clue: &IncidentClue) -> bool {
    use ClueReason as R;
    let is_against = |it: &R| matches!(it, R::FollowsEarlierError | R::AlsoWhenHealthy | R::EndedBySuccess);
    let is_general = |it: &R| matches!(it, R::Fatal | R::Error | R::Warning | R::AtEndOfLog);
    clue.reasons.iter().any(is_against) || clue.reasons.iter().all(is_general)
}

/// Returns the words that can tell something, without the parts of a time.
fn words(text: &str) -> impl Iterator<Item = String> {
    let all = text.split(|c: char| !c.is_alphanumeric());
    all.filter(|word| word.len() > 2).map(str::to_lowercase)
}

/// Returns the [`main_lines`] of a text as one line.
pub fn headline(text: &str) -> String {
    main_lines(text).join(" ")
}

/// Returns all lines of a short record, and one line for a longer one.
pub fn main_lines(text: &str) -> Vec<String> {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    if lines.clone().count() > MAX_LINES_OF_SHORT_RECORD {
        return vec![first_and_last_message(text)];
    }
    lines.map(str::to_owned).collect()
}

fn first_and_last_message(text: &str) -> String {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let first = lines.next().unwrap_or_default().trim();
    let is_message = |line: &&str| !line.starts_with(char::is_whitespace) && line.contains(": ");
    match (lines.clone().rfind(is_message), lines.next()) {
        (Some(last), _) => format!("{first}{GAP}{}", last.trim()),
        (None, Some(second)) if first.ends_with(':') || second.starts_with("- ") => {
            format!("{first}{GAP}{}", second.trim())
        }
        (None, _) => first.to_owned(),
    }
}
