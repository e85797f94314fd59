//! Stores the places of the values in the texts of a report, so that they can be translated.
//!
//! The record has only numbers. It reveals nothing if the report is redacted, or is replaced by a
//! release that does not know the record: slots that do not fit a text give no known template.

use super::{
    NO_DATA, changes,
    clues::{kept_checks, kept_clues},
    facts, stored,
};
use crate::storage::stored::{RecordKind, keys};
use opsdeck_api::{Phrase, Phrases, phrases::Slots};
use opsdeck_diagnosis::Finding;
use opsdeck_resources::{AIInsight, Issue};

/// The slots of the cause, of the advice, of the source and the text of each fact and clue, and of
/// the text of each check.
const RECORD: RecordKind<Vec<Slots>> = RecordKind::new(keys::REPORT_SLOTS, 1, 4096);

/// Returns the value of the annotation. If the slots are too many, the last ones are left out.
pub(crate) fn encode_slots<'a>(
    cause: &Phrase,
    advice: Option<&Phrase>,
    others: impl IntoIterator<Item = &'a Phrase>,
) -> String {
    let mut slots = vec![cause.slots(), advice.map(Phrase::slots).unwrap_or_default()];
    slots.extend(others.into_iter().map(Phrase::slots));
    while !slots.is_empty() {
        if let Ok(text) = RECORD.encode(None, &slots) {
            return text;
        }
        slots.pop();
    }
    "[]".into()
}

pub(super) fn slots_of_finding(finding: &Finding) -> String {
    let facts = facts(finding).flat_map(|fact| [&fact.source, &fact.text]);
    let clues = kept_clues(finding).flat_map(|clue| [&clue.source, &clue.text]);
    let checks = kept_checks(finding).map(|check| &check.text);
    let advice = finding.fix.as_ref().map(|fix| &fix.text);
    encode_slots(&finding.detail, advice, facts.chain(clues).chain(checks))
}

/// Returns the phrases of the report and of the changes of an incident.
pub fn phrases(issue: &Issue, insight: Option<&AIInsight>) -> Phrases {
    let report = insight.map(stored).unwrap_or_default();
    let slots = insight.map(|it| RECORD.read_or_default(it)).unwrap_or_default();
    let mut texts = vec![report.cause, report.fix.map(|fix| fix.text).unwrap_or_default()];
    // The note about a lack of data is added later, and has no slots.
    let facts = (report.evidence.into_iter()).filter(|fact| !NO_DATA.contains(&fact.text.as_str()));
    texts.extend(facts.flat_map(|fact| [fact.source, fact.text]));
    texts.extend(report.clues.into_iter().flat_map(|clue| [clue.source, clue.text]));
    texts.extend(
        report
            .ruled_out
            .into_iter()
            .chain(report.inconclusive)
            .map(|check| check.text),
    );
    let of_report = texts.into_iter().zip(slots).map(|(text, slots)| slots.of(text));
    let of_changes = changes::stored(issue).into_iter().map(|change| change.summary());
    of_report.chain(of_changes).chain([stored::text(issue)]).collect()
}
