//! Stores the places of the values in the texts of a report, so that they can be translated.
//!
//! The record has only numbers. It reveals nothing if the report is redacted, or is replaced by a
//! release that does not know the record: slots that do not fit a text give no known template.

use super::{changes, stored};
use crate::stored::{RecordKind, keys};
use opsdeck_api::{Phrase, Phrases, phrases::Slots};
use opsdeck_diagnosis::Evidence;
use opsdeck_resources::{AIInsight, Issue};

/// The slots of the cause, of the advice, and of the source and the text of each fact.
const RECORD: RecordKind<Vec<Slots>> = RecordKind::new(keys::REPORT_SLOTS, 1, 4096);

/// Returns the value of the annotation. It has no slots if they are too many.
pub(crate) fn encode_slots<'a>(
    cause: &Phrase,
    advice: Option<&Phrase>,
    facts: impl IntoIterator<Item = &'a Evidence>,
) -> String {
    let mut slots = vec![cause.slots(), advice.map(Phrase::slots).unwrap_or_default()];
    slots.extend((facts.into_iter()).flat_map(|fact| [fact.source.slots(), fact.text.slots()]));
    RECORD.encode(None, &slots).unwrap_or_else(|_| "[]".into())
}

/// Returns the phrases of the report and of the changes of an incident.
pub fn phrases(issue: &Issue, insight: Option<&AIInsight>) -> Phrases {
    let report = insight.map(stored).unwrap_or_default();
    let slots = insight.map(|it| RECORD.read_or_default(it)).unwrap_or_default();
    let mut texts = vec![report.cause, report.fix.map(|fix| fix.text).unwrap_or_default()];
    texts.extend(report.evidence.into_iter().flat_map(|fact| [fact.source, fact.text]));
    let of_report = texts.into_iter().zip(slots).map(|(text, slots)| slots.of(text));
    let of_changes = changes::stored(issue).into_iter().map(|change| change.summary());
    of_report.chain(of_changes).collect()
}
