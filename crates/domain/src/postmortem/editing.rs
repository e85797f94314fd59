//! Changes that people make to the texts of a post-mortem.

use super::{PostMortemError, at_most, follow_ups::carry_over, status_write};
use crate::{
    formats::text::clean,
    storage::{object::is_managed, planned_write::PlannedWrite},
};
use jiff::Timestamp;
use opsdeck_api::request::EditBody;
use opsdeck_resources::{PostMortem, post_mortem::TimelineEntry};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

const MAX_CHARS: usize = 16_384;
const FOLLOW_UPS: &str = "preventionActions";
/// The members of the status that people edit. For a text that Opsdeck writes, an entry of the
/// given type in the timeline marks it as a person's. So one write stores the text and its mark.
pub(super) const FIELDS: [(&str, Option<&str>); 5] = [
    ("summary", Some("summary_edited")),
    ("rootCause", Some("root_cause_edited")),
    ("impact", Some("impact_edited")),
    ("lessonsLearned", None),
    (FOLLOW_UPS, None),
];

/// Returns a value that changes with each text that people edit.
pub fn revision(postmortem: &PostMortem) -> String {
    hex::encode(&Sha256::digest(json!(texts(postmortem)).to_string())[..8])
}

/// Returns whether a person has replaced a text that Opsdeck had written.
pub(super) fn is_edited(item: &opsdeck_api::postmortem::PostMortemItem, field: &str) -> bool {
    let has_mark = |mark: &str| item.timeline.iter().any(|entry| entry.kind == mark);
    FIELDS
        .iter()
        .any(|(name, mark)| *name == field && mark.is_some_and(has_mark))
}

/// Replaces the texts that differ from those in `shown`, the post-mortem as the caller may see it.
/// Returns None if none differs.
pub fn edit(
    postmortem: &PostMortem,
    shown: &PostMortem,
    body: &EditBody,
    by: &str,
    now: Timestamp,
) -> Result<Option<PlannedWrite>, PostMortemError> {
    if body.revision != revision(shown) {
        return Err(PostMortemError::Outdated);
    }
    let prose = [&body.summary, &body.root_cause, &body.impact].map(|text| text.as_deref().map(paragraphs));
    let lists = [&body.lessons_learned, &body.prevention_actions].map(|items| items.as_deref().map(list));
    let versions = (prose.into_iter().chain(lists)).zip(texts(shown).into_iter().zip(texts(postmortem)));
    let mut timeline = Vec::from_iter(postmortem.status.iter().flat_map(|status| status.timeline.clone()));
    let (mut status, mut changed) = (json!({}), Vec::new());
    for ((field, mark), (new, (shown, stored))) in FIELDS.into_iter().zip(versions) {
        let Some(new) = new.filter(|new| *new != shown) else {
            continue;
        };
        if shown != stored {
            return Err(PostMortemError::PartlyHidden(field));
        }
        at_most(MAX_CHARS, field, &new)?;
        changed.push(field);
        status[field] = mark.map_or_else(|| new.lines().collect(), |_| Value::from(new.as_str()));
        if let Some(mark) = mark.filter(|mark| is_managed(postmortem) && timeline.iter().all(|it| it.kind != *mark)) {
            timeline.push(TimelineEntry {
                timestamp: Timestamp::from_second(now.as_second()).ok(),
                kind: mark.into(),
                detail: format!("By {by}."),
            });
            status["timeline"] = json!(timeline);
        }
    }
    // Callers of one namespace read the audit event, and the texts can name other namespaces.
    let mut write = status_write(postmortem, status).with_audit_detail("fields", changed.join(", "));
    if let Some(items) = (body.prevention_actions.as_ref()).filter(|_| changed.contains(&FOLLOW_UPS)) {
        write.follow_up = carry_over(postmortem, &list(items));
    }
    Ok((!changed.is_empty()).then_some(write))
}

/// Returns the cleaned text, and the write that appends it.
pub(super) fn append_follow_up(postmortem: &PostMortem, text: &str) -> Result<(String, PlannedWrite), PostMortemError> {
    let added = list(&[text.to_owned()]).replace('\n', " ");
    let stored = postmortem.status.iter().flat_map(|status| &status.prevention_actions);
    let all: Vec<_> = stored.chain([&added]).map(String::as_str).collect();
    at_most(MAX_CHARS, FOLLOW_UPS, &all.join("\n"))?;
    let write = status_write(postmortem, json!({ FOLLOW_UPS: all }));
    Ok((added, write.with_audit_detail("fields", FOLLOW_UPS)))
}

/// Returns the texts of the [`FIELDS`] in the form in which an unchanged form sends them back.
fn texts(postmortem: &PostMortem) -> [String; 5] {
    postmortem.status.as_ref().map_or_else(Default::default, |status| {
        [
            paragraphs(&status.summary),
            paragraphs(&status.root_cause),
            paragraphs(&status.impact),
            list(&status.lessons_learned),
            list(&status.prevention_actions),
        ]
    })
}

/// Cleans a text, and unifies its line breaks, which browsers send as CR LF.
fn paragraphs(text: &str) -> String {
    clean(text.replace("\r\n", "\n").replace('\r', "\n").trim())
}

/// Returns one line for each item.
fn list(items: &[String]) -> String {
    let text = paragraphs(&items.join("\n"));
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    lines.collect::<Vec<_>>().join("\n")
}
