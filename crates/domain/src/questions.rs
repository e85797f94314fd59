//! The questions that a write asks before it replaces something, or takes a value that looks like a
//! mistake. Callers pass only objects that the user may see.

mod names;

pub use names::Names;

use crate::incidents::{
    people::triage::Triage,
    record::{annotations, correction},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase, Silence,
    fix::{Fix, Freeze},
    log_rule::{IncidentPatterns, LogRule},
    phrase,
};
use opsdeck_remediation::actions;
use opsdeck_resources::{Action, Issue, PostMortem, moment};
use serde_json::json;
use sha2::{Digest as _, Sha256};

const MAX_USUAL_SNOOZE: SignedDuration = SignedDuration::from_hours(7 * 24);
const MAX_USUAL_SILENCE: SignedDuration = SignedDuration::from_hours(90 * 24);
/// A form shows the end of a silence without its seconds, and sends it back that way.
const FORM_PRECISION: SignedDuration = SignedDuration::from_mins(1);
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
    let new_end = end_of(new)?;
    let text = match end_of(old) {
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

/// Asks if an edit makes an active silence end sooner. A colleague may have extended the silence
/// since the form was opened.
pub fn shortening_edit(old: &Silence, new: &Silence, now: Timestamp) -> Option<Question> {
    let old_end = end_of(old)?;
    if !old.active || old_end.duration_since(end_of(new)?) < FORM_PRECISION {
        return None;
    }
    Some(Question {
        subject: json!(["edit", old.id, old.ends_at]).to_string(),
        text: phrase!(
            "At present, this silence ends in {}. Shorten it?",
            length(old_end.duration_since(now))
        ),
    })
}

/// Asks about an end that can have the wrong year, unless the edited silence lasts as long already.
pub fn long_silence(old: Option<&Silence>, new: &Silence) -> Option<Question> {
    let end = end_of(new)?;
    let duration = end.duration_since(moment::parse(new.starts_at.as_deref()?)?);
    let is_usual = duration <= MAX_USUAL_SILENCE || new.max_severity.is_some() || new.window.is_some();
    if is_usual || old.and_then(end_of) >= Some(end) {
        return None;
    }
    let text = phrase!(
        "This silence stops all notifications for {}. Silence for that long?",
        length(duration)
    );
    Some(Question::new(text))
}

fn end_of(silence: &Silence) -> Option<Timestamp> {
    moment::parse(silence.ends_at.as_deref()?)
}

/// Asks before a cause takes the place of the one that somebody else has named.
pub fn replaced_cause(issue: &Issue, cause: &str, by: &str) -> Option<Question> {
    let correction = correction::of(issue)?;
    let (author, earlier) = (correction.by, correction.cause?);
    if author == by || earlier == cause {
        return None;
    }
    let text = phrase!("{author} has named the cause “{earlier}”. Replace it with yours?");
    Some(Question::new(text))
}

/// `old` is the rule with the same text and scope.
pub fn replaced_rule(old: &LogRule, new: &LogRule) -> Option<Question> {
    if old.author == new.author || (&old.title, &old.advice) == (&new.title, &new.advice) {
        return None;
    }
    Some(Question {
        subject: json!(old).to_string(),
        text: phrase!(
            "{} has saved the rule “{}” for this text. Replace that rule?",
            old.author,
            old.title
        ),
    })
}

/// Asks about a new rule that would not have recognized its own incident.
pub fn unmatched_rule(found: &IncidentPatterns) -> Option<Question> {
    if found.stored_lines == 0 || found.matching_lines > 0 {
        return None;
    }
    let text = phrase!(
        "No stored line of this incident has the words “{}”. Is the text correct?",
        found.text
    );
    Some(Question::new(text))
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
