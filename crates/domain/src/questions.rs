//! The questions that a write asks before it replaces something, or takes a value that looks like a
//! mistake. Callers pass only objects that the user may see.

mod names;

pub use names::Names;

use crate::incidents::{people::triage::Triage, record::annotations};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase, Silence,
    fix::{Fix, Freeze},
    phrase,
};
use opsdeck_remediation::actions;
use opsdeck_resources::{Action, Issue, PostMortem, moment};
use serde_json::json;
use sha2::{Digest as _, Sha256};

const MAX_USUAL_SNOOZE: SignedDuration = SignedDuration::from_hours(7 * 24);
/// A larger number without a unit can be meant as bytes.
const MIN_USUAL_BYTES: f64 = 1024.0 * 1024.0;

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Question {
    /// Identifies what the user confirms. It depends on neither the language nor the current time.
    subject: String,
    /// Whole sentences.
    pub text: Phrase,
}

impl Question {
    fn new(text: Phrase) -> Self {
        let subject = text.to_string();
        Self { subject, text }
    }
}

/// Returns the id with which a user confirms all of these questions.
pub fn id(questions: &[Question]) -> String {
    let subjects = Vec::from_iter(questions.iter().map(|question| &question.subject));
    hex::encode(&Sha256::digest(json!(subjects).to_string())[..8])
}

pub fn replaced_fix(fix: &Fix) -> Question {
    let title = fix.phrases.get(&fix.title);
    Question {
        subject: format!("fix {}/{}", fix.namespace, fix.name),
        text: phrase!("This proposal withdraws the waiting fix “{title}”. Replace that fix?"),
    }
}

/// Asks about sizes such as `512`, which Kubernetes reads as bytes.
pub fn missing_units(proposed: &[Action]) -> Vec<Question> {
    let mut questions = Vec::new();
    for action in proposed {
        let params = actions::find(&action.action).map_or(&[][..], |spec| spec.params);
        for param in params {
            let (Some(unit), Some(value)) = (param.usual_unit(), action.params.get(param.name)) else {
                continue;
            };
            let value = value.trim();
            if value
                .parse()
                .is_ok_and(|bytes: f64| bytes > 0.0 && bytes < MIN_USUAL_BYTES)
            {
                let meant = format!("{value}{unit}");
                let text = phrase!("{value} has no unit, so Kubernetes reads it as bytes. Did you mean {meant}?");
                questions.push(Question::new(text));
            }
        }
    }
    questions.dedup();
    questions
}

/// Asks if a new silence takes the place of an equal one that lasts longer.
pub fn shortened_silence(old: &Silence, new: &Silence, now: Timestamp) -> Option<Question> {
    let new_end = moment::parse(new.ends_at.as_deref()?)?;
    let text = match old.ends_at.as_deref().and_then(moment::parse) {
        Some(end) if end <= new_end => return None,
        Some(end) => phrase!(
            "A silence with the same selectors and reason ends in {}. Replace it with this shorter one?",
            length(end.duration_since(now))
        ),
        None => phrase!("A silence with the same selectors and reason has no end. Replace it with this shorter one?"),
    };
    let subject = json!(["silence", old.id, old.ends_at]).to_string();
    Some(Question { subject, text })
}

/// Asks before the freezes that several people have set for one scope end together.
pub fn ended_freezes(freezes: &[Freeze], namespace: Option<&str>) -> Option<Question> {
    let ended = freezes.iter().filter(|freeze| freeze.namespace.as_deref() == namespace);
    let people = Vec::from_iter(ended.map(|freeze| freeze.by.as_str()));
    if people.len() < 2 {
        return None;
    }
    let text = phrase!(
        "This ends the freezes of all of these people: {}. End them?",
        people.join(", ")
    );
    Some(Question::new(text))
}

pub fn replaced_feedback(postmortem: &PostMortem, by: &str) -> Option<Question> {
    let earlier = postmortem.status.as_ref()?.feedback.as_deref()?;
    if earlier.provided_by == by || earlier.provided_by.is_empty() {
        return None;
    }
    Some(Question {
        subject: json!(earlier).to_string(),
        text: phrase!(
            "{} has already rated this fix. Replace that feedback with yours?",
            earlier.provided_by
        ),
    })
}

pub fn long_snooze(action: &Triage) -> Option<Question> {
    match action {
        Triage::Snooze(duration) if *duration > MAX_USUAL_SNOOZE => Some(Question::new(phrase!(
            "This snooze stops all notifications for {}. Snooze for that long?",
            length(*duration)
        ))),
        _ => None,
    }
}

/// Returns None if the incident has no assignee.
pub fn removed_assignee(issue: &Issue) -> Option<Question> {
    let assignee = annotations::assignment(issue)?.to;
    Some(Question::new(phrase!("The assignee is empty. Unassign {assignee}?")))
}

/// Rounds to the largest unit of which there are at least two.
fn length(duration: SignedDuration) -> Phrase {
    let minutes = duration.as_mins().max(2);
    let (hours, days) = ((minutes + 30) / 60, (minutes + 12 * 60) / (24 * 60));
    if hours >= 48 {
        phrase!("{days} days")
    } else if minutes >= 120 {
        phrase!("{hours} hours")
    } else {
        phrase!("{minutes} minutes")
    }
}
