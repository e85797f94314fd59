//! The notes and corrections that people add to an incident, as news for its channels.
//!
//! Everybody who may edit an Issue can write them, under any name. So they are limited in number,
//! reach only the channels that know the incident, and never a pager.

use crate::incidents::record::{annotations, correction};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    incident::{Comment, CommentKind},
    notification::EventKind,
};
use opsdeck_resources::{Issue, moment};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

/// An older note is no news, such as one from before an upgrade.
const MAX_AGE: SignedDuration = SignedDuration::from_hours(1);
/// The limit for one incident within [`MAX_AGE`].
const MAX_MESSAGES: usize = 20;
/// Leaves room for the notes and corrections of the operators.
const MAX_MESSAGES_FOR_COMMENTERS: usize = 10;
/// Of the notes that arrive together, only the last ones are sent.
const MAX_NEW_NOTES: usize = 5;

/// The recent notes and corrections for which the events are recorded.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct SeenNotes {
    keys: Vec<String>,
    sent_at: Vec<Timestamp>,
}

/// A note, or a correction.
pub(crate) struct Note {
    pub kind: EventKind,
    /// Identifies the content. A correction has one key for its cause, and one for its severity.
    pub keys: Vec<String>,
    pub at: Timestamp,
    is_of_commenter: bool,
}

impl SeenNotes {
    pub(crate) fn is_empty(&self) -> bool {
        self.keys.is_empty() && self.sent_at.is_empty()
    }

    pub(crate) fn has_news(&self, issue: &Issue, now: Timestamp) -> bool {
        recent(issue, now).iter().any(|note| self.is_new(note))
    }

    /// Returns the new notes that the limit allows, and marks all as seen.
    pub(crate) fn take_news(&mut self, issue: &Issue, now: Timestamp) -> Vec<Note> {
        let mut notes = recent(issue, now);
        if !notes.iter().any(|note| self.is_new(note)) {
            return Vec::new();
        }
        let keys = notes.iter().flat_map(|note| note.keys.clone()).collect();
        notes.retain(|note| self.is_new(note));
        self.keys = keys;
        self.sent_at.retain(|at| now.duration_since(*at) < MAX_AGE);
        notes.retain(|note| {
            let limit = if note.is_of_commenter {
                MAX_MESSAGES_FOR_COMMENTERS
            } else {
                MAX_MESSAGES
            };
            let has_room = self.sent_at.len() < limit;
            if has_room {
                self.sent_at.push(crate::storage::object::whole_second(now));
            }
            has_room
        });
        notes
    }

    fn is_new(&self, note: &Note) -> bool {
        note.keys.iter().any(|key| !self.keys.contains(key))
    }
}

/// Returns the text of the note with a key, behind its author. None if the note is gone.
pub(crate) fn text(issue: &Issue, key: &str) -> Option<String> {
    let comment = annotations::comments(issue).into_iter().rfind(|it| key_of(it) == key)?;
    Some(format!("From {}\n{}", comment.by.replace('\n', " "), comment.text))
}

/// Returns a text such as `Licence expired. Severity high instead of critical. Corrected by mira.`
pub(crate) fn correction_line(issue: &Issue) -> Option<String> {
    let correction = correction::of(issue)?;
    let (present, found) = (&issue.spec.severity, correction::found_severity(issue));
    let verb = if correction.is_confirmation() {
        "Confirmed"
    } else {
        "Corrected"
    };
    let cause = (correction.cause).map(|cause| format!("{}.", cause.trim_end_matches('.')));
    let severity = (*present != found).then(|| format!("Severity {present} instead of {found}."));
    let parts: Vec<_> = cause.into_iter().chain(severity).collect();
    (!parts.is_empty()).then(|| format!("{} {verb} by {}.", parts.join(" "), correction.by))
}

fn recent(issue: &Issue, now: Timestamp) -> Vec<Note> {
    let note = |kind, keys, at: &str, is_of_commenter| {
        let at = moment::parse(at).filter(|at| now.duration_since(*at).abs() < MAX_AGE)?;
        let at = at.min(now);
        Some(Note {
            kind,
            keys,
            at,
            is_of_commenter,
        })
    };
    let comments = annotations::comments(issue);
    let is_of_commenter = |comment: &Comment| comment.kind == CommentKind::Commenter;
    let is_among_last = |(position, comment): &(usize, &Comment)| {
        let later = comments[position + 1..].iter();
        later
            .filter(|it| is_of_commenter(it) == is_of_commenter(comment))
            .nth(MAX_NEW_NOTES - 1)
            .is_none()
    };
    let last = comments.iter().enumerate().filter(is_among_last);
    let comments = last.filter_map(|(_, it)| note(EventKind::Commented, vec![key_of(it)], &it.at, is_of_commenter(it)));
    let correction = correction::of(issue).and_then(|correction| {
        let parts = [("cause", &correction.cause), ("severity", &correction.severity)];
        let keys = (parts.into_iter()).filter_map(|(name, value)| Some(hash(&[name, value.as_deref()?])));
        note(EventKind::Corrected, keys.collect(), &correction.at, false)
    });
    comments.chain(correction).collect()
}

fn key_of(comment: &Comment) -> String {
    hash(&[&comment.at, &comment.by, &comment.text])
}

fn hash(parts: &[&str]) -> String {
    hex::encode(&Sha256::digest(parts.join("\n"))[..5])
}
