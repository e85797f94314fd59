//! Edits, reviews, closes and rates post-mortems, and acknowledges their human actions.

pub mod content;
pub mod editing;
pub mod follow_ups;
pub mod markdown;
pub mod picture;
mod redaction;
pub mod review_notes;
pub mod story;
mod summary;
pub mod tracker;
pub mod writing;

pub use self::redaction::redacted;
use crate::storage::planned_write::{ChangedBy, PlannedWrite, annotations_patch};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Phrased, phrase,
    request::{FeedbackBody, HumanActionBody, ReviewBody},
};
use opsdeck_resources::{PostMortem, PostMortemState, Typed as _, Verb, moment, post_mortem::annotation};
use serde_json::{Value, json};

/// Reason why an action is rejected.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum PostMortemError {
    /// A field of the request, and the message about its value.
    #[error("{1}")]
    Invalid(&'static str, Phrase),
    #[error("the text has changed since you read it. Compare it with yours, then save again")]
    Outdated,
    #[error("{0} names objects of other namespaces. Ask an operator of the whole cluster to change it")]
    PartlyHidden(&'static str),
    #[error("a human action is required first: acknowledge it, then close")]
    HumanActionRequired,
    #[error("no human action is required")]
    NoActionRequired,
}

const MAX_NAME_CHARS: usize = 253;
const MAX_NOTE_CHARS: usize = 1024;
const MAX_TEXT_CHARS: usize = 4096;

/// Starts a review, which reopens a closed post-mortem, or closes it. An open human action rejects
/// the latter, because the operator would reopen the post-mortem.
pub fn change_state(
    postmortem: &PostMortem,
    to: &PostMortemState,
    body: &ReviewBody,
    now: Timestamp,
) -> Result<PlannedWrite, PostMortemError> {
    let reviewer = at_most(MAX_NAME_CHARS, "reviewer", body.reviewer.as_deref().unwrap_or(""))?;
    let notes = at_most(MAX_TEXT_CHARS, "notes", body.notes.as_deref().unwrap_or(""))?;
    if *to == PostMortemState::Closed && requires_action(postmortem) && !is_acknowledged(postmortem) {
        return Err(PostMortemError::HumanActionRequired);
    }
    let status = json!({ "state": to.as_str(), "reviewedAt": moment::format(now) });
    let write = PlannedWrite::new(Verb::PatchStatus(json!({ "status": status })))
        .with_audit_detail("before", state(postmortem))
        .with_audit_detail("after", to.as_str());
    if reviewer.is_empty() {
        return Ok(write);
    }
    let earlier = review_notes::keep(postmortem).map_err(|error| PostMortemError::Invalid("notes", error.phrase()))?;
    Ok(write
        .with_annotations(non_empty(&[
            (review_notes::RECORD.key, &earlier.unwrap_or_default()),
            (annotation::REVIEWED_BY, reviewer),
            (annotation::REVIEW_NOTES, notes),
        ]))
        .with_audit_detail("reviewer", reviewer)
        .with_audit_detail("notes", notes))
}

/// Returns the name, the root cause and the comments of valid feedback.
pub fn check_feedback(body: &FeedbackBody) -> Result<[&str; 3], PostMortemError> {
    let invalid = |field, message: &str| Err(PostMortemError::Invalid(field, phrase!("{field} {message:tr}")));
    let by = at_most(MAX_NAME_CHARS, "providedBy", &body.provided_by)?;
    if by.is_empty() {
        return invalid("providedBy", "is required");
    }
    if !(1..=5).contains(&body.remediation_accuracy) {
        return invalid("remediationAccuracy", "must be from 1 to 5");
    }
    let cause = at_most(
        MAX_TEXT_CHARS,
        "overrideRootCause",
        body.override_root_cause.as_deref().unwrap_or(""),
    )?;
    let comments = at_most(MAX_TEXT_CHARS, "comments", body.comments.as_deref().unwrap_or(""))?;
    Ok([by, cause, comments])
}

/// Replaces earlier feedback on the fix.
pub fn rate(postmortem: &PostMortem, body: &FeedbackBody, now: Timestamp) -> Result<PlannedWrite, PostMortemError> {
    let [by, cause, comments] = check_feedback(body)?;
    let status = json!({ "feedback": {
        "overrideRootCause": Some(cause).filter(|text| !text.is_empty()),
        "remediationAccuracy": body.remediation_accuracy,
        "comments": Some(comments).filter(|text| !text.is_empty()),
        "providedBy": by,
        "providedAt": moment::format(now),
    }});
    let before = postmortem.status.as_ref().and_then(|status| status.feedback.as_deref());
    let before = before.map(|rated| stars(rated.remediation_accuracy, &rated.provided_by));
    Ok(status_write(postmortem, status)
        .with_audit_detail("before", before.unwrap_or_default())
        .with_audit_detail("after", stars(body.remediation_accuracy, by))
        .with_audit_detail("overrideRootCause", cause)
        .with_audit_detail("comments", comments))
}

/// Acknowledges a human action. Writes the annotation first, so that a repeated request completes a
/// partial one. Returns None if nothing is left to do.
pub fn acknowledge(
    postmortem: &PostMortem,
    body: &HumanActionBody,
    now: Timestamp,
) -> Result<Option<PlannedWrite>, PostMortemError> {
    let by = at_most(
        MAX_NAME_CHARS,
        "acknowledgedBy",
        body.acknowledged_by.as_deref().unwrap_or(""),
    )?;
    let note = at_most(MAX_NOTE_CHARS, "note", body.note.as_deref().unwrap_or(""))?;
    if !requires_action(postmortem) {
        return match is_acknowledged(postmortem) {
            true => Ok(None),
            false => Err(PostMortemError::NoActionRequired),
        };
    }
    let annotations = non_empty(&[
        (annotation::ACKNOWLEDGED, "true"),
        (annotation::ACKNOWLEDGED_AT, &moment::format(now)),
        (annotation::ACKNOWLEDGED_BY, by),
        (annotation::ACTION_NOTE, note),
    ]);
    let required = postmortem.status.as_ref().map_or("", |status| &status.required_action);
    let done = json!({ "status": { "requiresHumanAction": false } });
    let write = PlannedWrite::new(Verb::Patch(annotations_patch(annotations)))
        .followed_by(Verb::PatchStatus(done))
        .with_audit_detail("before", "human action required")
        .with_audit_detail("after", "acknowledged")
        .with_audit_detail("requiredAction", required)
        .with_audit_detail("acknowledgedBy", by)
        .with_audit_detail("note", note);
    Ok(Some(write))
}

/// Returns who reviewed the post-mortem or acknowledged its action last.
pub fn last_changed_by(postmortem: &PostMortem) -> Option<ChangedBy> {
    let acknowledged = postmortem.annotation(annotation::ACKNOWLEDGED_BY).map(|by| ChangedBy {
        by: by.to_owned(),
        at: (postmortem.annotation(annotation::ACKNOWLEDGED_AT)).and_then(moment::parse),
    });
    let reviewed = postmortem.annotation(annotation::REVIEWED_BY).map(|by| ChangedBy {
        by: by.to_owned(),
        at: postmortem.status.as_ref().and_then(|status| status.reviewed_at),
    });
    [acknowledged, reviewed]
        .into_iter()
        .flatten()
        .max_by_key(|change| change.at)
}

fn requires_action(postmortem: &PostMortem) -> bool {
    postmortem
        .status
        .as_ref()
        .is_some_and(|status| status.requires_human_action)
}

/// Checks the same values as the operator.
fn is_acknowledged(postmortem: &PostMortem) -> bool {
    let word = postmortem.annotation(annotation::ACKNOWLEDGED).unwrap_or_default();
    ["true", "True", "yes", "ack", "acknowledged"].contains(&word)
}

/// Patches the status, and adds the state that the schema requires if there is none.
fn status_write(postmortem: &PostMortem, mut status: Value) -> PlannedWrite {
    if state(postmortem).is_empty() {
        status["state"] = PostMortemState::Open.as_str().into();
    }
    PlannedWrite::new(Verb::PatchStatus(json!({ "status": status })))
}

fn at_most<'a>(limit: usize, field: &'static str, text: &'a str) -> Result<&'a str, PostMortemError> {
    let length = text.chars().count();
    if length > limit {
        let message = phrase!("{field} is too long: {length} characters, maximum {limit}");
        return Err(PostMortemError::Invalid(field, message));
    }
    Ok(text)
}

fn non_empty(members: &[(&str, &str)]) -> Value {
    members.iter().copied().filter(|(_, text)| !text.is_empty()).collect()
}

fn stars(accuracy: i32, by: &str) -> String {
    format!("{accuracy} of 5 by {by}")
}

fn state(postmortem: &PostMortem) -> &str {
    postmortem.status.as_ref().map_or("", |status| status.state.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_testkit::fixtures::{noon, postmortem, texts};

    const NOW: &str = "2026-09-23T12:00:00Z";

    fn patch(write: &PlannedWrite) -> &Value {
        match &write.verb {
            Verb::Patch(patch) | Verb::PatchStatus(patch) => patch,
            other => panic!("a patch, not {other:?}"),
        }
    }

    #[test]
    fn review_reopens_closed_postmortem() {
        let closed = postmortem().state(PostMortemState::Closed);
        let review = |postmortem: &PostMortem, reviewer: Option<&str>, notes: &str| {
            let (reviewer, notes) = (reviewer.map(Into::into), Some(notes.into()));
            let body = ReviewBody { reviewer, notes };
            change_state(postmortem, &PostMortemState::InReview, &body, noon()).unwrap()
        };
        let write = review(&closed, None, "ignored");
        assert_eq!(
            *patch(&write),
            json!({"status": {"state": "InReview", "reviewedAt": NOW}})
        );
        assert!(write.follow_up.is_none());
        assert_eq!(write.details, texts(&[("before", "Closed"), ("after", "InReview")]));

        let Some(Verb::Patch(annotations)) = review(&postmortem(), Some("mira"), "ok").follow_up else {
            panic!("annotations")
        };
        assert_eq!(
            annotations,
            json!({"metadata": {"annotations": {
                "aiops.chatcli.io/reviewed-by": "mira", "aiops.chatcli.io/review-notes": "ok",
            }}})
        );
    }

    #[test]
    fn close_with_open_action_is_rejected() {
        let pending = postmortem().state(PostMortemState::Open).requires_human_action();
        let close = |it: &PostMortem| change_state(it, &PostMortemState::Closed, &ReviewBody::default(), noon());
        assert_eq!(close(&pending).unwrap_err(), PostMortemError::HumanActionRequired);
        for (word, taken) in [("true", true), ("ack", true), ("TRUE", false), ("no", false)] {
            let marked = pending.clone().annotated(annotation::ACKNOWLEDGED, word);
            assert_eq!(close(&marked).is_ok(), taken, "{word}");
        }
        let closed = close(&postmortem()).unwrap();
        assert_eq!(patch(&closed)["status"]["state"], "Closed");
    }

    #[test]
    fn feedback_replaces_earlier_feedback() {
        let rating = FeedbackBody {
            remediation_accuracy: 2,
            provided_by: "bo".into(),
            comments: Some("too slow".into()),
            override_root_cause: None,
        };
        let first = rate(&postmortem(), &rating, noon()).unwrap();
        assert_eq!(
            *patch(&first),
            json!({"status": {"state": "Open", "feedback": {
                "overrideRootCause": null, "remediationAccuracy": 2, "comments": "too slow", "providedBy": "bo", "providedAt": NOW,
            }}})
        );
        let rated = postmortem().state(PostMortemState::Closed).with(|postmortem| {
            let status = postmortem.status.get_or_insert_default();
            status.feedback = Some(Box::new(opsdeck_resources::post_mortem::Feedback {
                remediation_accuracy: 5,
                provided_by: "ana".into(),
                ..Default::default()
            }));
        });
        let second = rate(&rated, &rating, noon()).unwrap();
        assert_eq!(patch(&second)["status"].get("state"), None, "feedback keeps the state");
        assert_eq!(
            second.details,
            texts(&[
                ("before", "5 of 5 by ana"),
                ("after", "2 of 5 by bo"),
                ("comments", "too slow")
            ])
        );
    }

    #[test]
    fn first_invalid_feedback_field_is_reported() {
        let refused = |by: &str, accuracy, cause: &str, comments: &str| {
            let rating = FeedbackBody {
                override_root_cause: Some(cause.into()),
                remediation_accuracy: accuracy,
                comments: Some(comments.into()),
                provided_by: by.into(),
            };
            match rate(&postmortem(), &rating, noon()) {
                Err(PostMortemError::Invalid(field, _)) => Some(field),
                other => other.map(|_| None).unwrap(),
            }
        };
        let (name, text) = ("é".repeat(253), "é".repeat(4096));
        assert_eq!(refused(&name, 1, &text, &text), None);
        assert_eq!(refused(" ", 5, "", ""), None);
        let (long, longer) = (format!("{name}x"), format!("{text}x"));
        assert_eq!(refused("", 0, &longer, &longer), Some("providedBy"));
        assert_eq!(refused(&long, 0, &longer, &longer), Some("providedBy"));
        for accuracy in [i32::MIN, 0, 6] {
            assert_eq!(refused("bo", accuracy, &longer, &longer), Some("remediationAccuracy"));
        }
        assert_eq!(refused("bo", 3, &longer, &longer), Some("overrideRootCause"));
        assert_eq!(refused("bo", 3, "", &longer), Some("comments"));
    }

    #[test]
    fn acknowledging_action_is_idempotent() {
        let pending = postmortem().state(PostMortemState::Open).requires_human_action();
        let done = HumanActionBody {
            acknowledged_by: Some("bo".into()),
            note: None,
        };
        let write = acknowledge(&pending, &done, noon()).unwrap().unwrap();
        assert_eq!(
            *patch(&write),
            json!({"metadata": {"annotations": {
                "aiops.chatcli.io/human-action-acknowledged": "true",
                "aiops.chatcli.io/human-action-acknowledged-at": NOW,
                "aiops.chatcli.io/human-action-acknowledged-by": "bo",
            }}})
        );
        let Some(Verb::PatchStatus(status)) = write.follow_up else {
            panic!("the status")
        };
        assert_eq!(status, json!({"status": {"requiresHumanAction": false}}));

        let half_done = pending.annotated(annotation::ACKNOWLEDGED, "true");
        assert!(
            acknowledge(&half_done, &done, noon()).unwrap().is_some(),
            "it is completed"
        );
        let all_done = postmortem().annotated(annotation::ACKNOWLEDGED, "true");
        assert!(acknowledge(&all_done, &done, noon()).unwrap().is_none());
        assert_eq!(
            acknowledge(&postmortem(), &done, noon()).unwrap_err(),
            PostMortemError::NoActionRequired
        );
    }
}
