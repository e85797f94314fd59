//! The clues and the checks of a report, and the rule for when they are written again.

use super::{MIN_UPDATE_INTERVAL, line, resource};
use crate::formats::text::{clean, shorten_middle};
use jiff::SignedDuration;
use opsdeck_api::{
    clue::{IncidentCheck, IncidentClue},
    diagnosis::IncidentDiagnosis,
};
use opsdeck_diagnosis::{CheckResult, Clue, Finding};
use opsdeck_resources::moment;

const MAX_CLUES: usize = 3;
const MAX_CHECKS: usize = 10;
const MAX_CLUE_CHARS: usize = 800;
/// A busy log can bring other messages to the top with each diagnosis.
const REFRESH_INTERVAL: SignedDuration = SignedDuration::from_mins(5);

pub(super) fn kept_clues(finding: &Finding) -> impl Iterator<Item = &Clue> {
    let clues = finding.clues.iter().filter(|clue| !clue.text.trim().is_empty());
    clues.take(MAX_CLUES)
}

pub(super) fn kept_checks(finding: &Finding) -> impl Iterator<Item = &CheckResult> {
    finding.ruled_out.iter().chain(&finding.inconclusive).take(MAX_CHECKS)
}

/// Returns the clues of a finding, masked and of limited size.
pub fn clues(finding: &Finding) -> Vec<IncidentClue> {
    kept_clues(finding).map(stored_clue).collect()
}

/// Returns the checks of a finding that exclude a cause, masked and of limited size.
pub fn checks(finding: &Finding) -> Vec<IncidentCheck> {
    finding.ruled_out.iter().take(MAX_CHECKS).map(stored_check).collect()
}

/// Returns a clue, masked and of limited size.
pub fn stored_clue(clue: &Clue) -> IncidentClue {
    IncidentClue {
        source: line(&clue.source),
        text: shorten_middle(&clean(&clue.text), MAX_CLUE_CHARS),
        origin: clue.origin,
        object: resource(&clue.object),
        count: clue.count,
        first_time: clue.first_time.map(moment::format),
        last_time: clue.last_time.map(moment::format),
        reasons: clue.reasons.clone(),
    }
}

pub(crate) fn stored_check(check: &CheckResult) -> IncidentCheck {
    IncidentCheck {
        check: check.check,
        text: line(&check.text),
        object: resource(&check.object),
    }
}

/// Returns whether the clues or the checks are a reason to replace a report of this age. Counts,
/// times, numbers and the order are none, because they change all the time.
pub(super) fn have_news(stored: &IncidentDiagnosis, finding: &Finding, age: SignedDuration) -> bool {
    let has_new_source = kept_clues(finding).next().is_some_and(|first| {
        let source = line(&first.source);
        !stored.clues.iter().any(|it| have_same_words(&it.source, &source))
    });
    if has_new_source {
        return age >= MIN_UPDATE_INTERVAL;
    }
    let is_stored = |clue: &IncidentClue| stored.clues.iter().any(|it| have_same_words(&it.text, &clue.text));
    let stored_checks = stored.ruled_out.iter().chain(&stored.inconclusive).map(|it| it.check);
    age >= REFRESH_INTERVAL
        && (!clues(finding).iter().all(is_stored) || !stored_checks.eq(kept_checks(finding).map(|it| it.check)))
}

/// Compares two texts without their words with digits, such as times, ids and names of pods.
pub(super) fn have_same_words(one: &str, other: &str) -> bool {
    fn words(text: &str) -> impl Iterator<Item = &str> {
        let words = text.split(|c: char| c.is_whitespace() || c == '"');
        words.filter(|word| !word.is_empty() && !word.contains(|c: char| c.is_ascii_digit()))
    }
    one == other || (words(one).next().is_some() && words(one).eq(words(other)))
}
