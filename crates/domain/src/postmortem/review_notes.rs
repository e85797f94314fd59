//! The notes of reviews. The ChatCLI operator's annotation holds only the latest one, so a record
//! keeps the earlier ones.

use crate::storage::stored::{RecordKind, WriteError, keys};
use opsdeck_api::postmortem::ReviewNote;
use opsdeck_resources::{PostMortem, Typed as _, post_mortem::annotation};

pub(super) const RECORD: RecordKind<Vec<ReviewNote>> = RecordKind::new(keys::EARLIER_NOTES, 1, 32_000);

/// Returns all notes, oldest first.
pub fn list(postmortem: &PostMortem) -> Vec<ReviewNote> {
    let mut notes = RECORD.read_or_default(postmortem);
    let text = postmortem.annotation(annotation::REVIEW_NOTES).unwrap_or_default();
    // A review without a note changes the reviewer, and leaves the earlier note in the annotation.
    if !text.trim().is_empty() && notes.last().is_none_or(|last| last.text != text) {
        let by = postmortem.annotation(annotation::REVIEWED_BY).unwrap_or_default();
        notes.push(ReviewNote {
            by: by.to_owned(),
            text: text.to_owned(),
        });
    }
    notes
}

/// Returns the record that keeps the present notes through a further review. None without notes.
pub(super) fn keep(postmortem: &PostMortem) -> Result<Option<String>, WriteError> {
    let mut notes = list(postmortem);
    if notes.is_empty() {
        return Ok(None);
    }
    // The audit log keeps the older ones.
    let drop_oldest = |notes: &mut Vec<ReviewNote>| notes.len() > 1 && notes.drain(..1).count() > 0;
    RECORD.write_shrinking(postmortem, &mut notes, drop_oldest).map(Some)
}
