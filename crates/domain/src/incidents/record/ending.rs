//! Stores and reads how an incident has ended.
//!
//! The ending is the reason of a condition, because the operator's schema has no field for it, and
//! an annotation would be a second write. Other writers leave the condition alone, so it counts
//! only for the resolution that has its time.

use super::status::{is_open, state};
use crate::{
    incidents::record::{annotations, origin},
    storage::object::{self, Conditions},
};
use jiff::{SignedDuration, Timestamp};
pub use opsdeck_api::incident::IncidentEnding as Ending;
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{Condition, ConditionStatus, Issue, IssueState, Verb};
use serde::Deserialize as _;
use serde_json::{Value, json};

/// False from the opening of an incident, so that only those of earlier releases lack it.
const ENDED: &str = "opsdeck.io/Ended";
/// The first words of the notes of releases without that condition.
const PREFIXES: [(Ending, &str); 4] = [
    (Ending::Recovered, "recovered: "),
    (Ending::Fixed, "fixed: "),
    (Ending::Superseded, "superseded: "),
    (Ending::Expired, "expired: "),
];
/// The name of a resolver is a write of its own. An older one is left from an earlier resolution.
const MAX_RESOLVER_AGE: SignedDuration = SignedDuration::from_mins(1);

/// Returns None unless the incident is resolved.
pub fn of(issue: &Issue) -> Option<Ending> {
    (state(issue) == IssueState::Resolved).then(|| of_note(issue))
}

/// Returns whether people have dismissed the incident, or excluded its object with an annotation.
/// Such an incident has no post-mortem, and counts for no MTTR, SLA or SLO.
pub fn is_discarded(issue: &Issue) -> bool {
    of(issue).is_some_and(|it| it == Ending::Dismissed || (it == Ending::Unwatched && origin::is_diagnosed(issue)))
}

/// Returns the ending that the note describes. Others can reopen an incident and leave its note.
pub(crate) fn of_note(issue: &Issue) -> Ending {
    let Some(status) = &issue.status else {
        return Ending::External;
    };
    let is_current =
        |it: &Condition| it.status == ConditionStatus::True && it.last_transition_time == status.resolved_at;
    let resolver = annotations::resolver(issue).filter(|resolver| {
        let times = status.resolved_at.zip(resolver.at);
        times.is_none_or(|(resolved_at, named_at)| resolved_at.duration_since(named_at) <= MAX_RESOLVER_AGE)
    });
    match object::find(&status.conditions, ENDED) {
        Some(ended) if is_current(ended) => Ending::deserialize(json!(ended.reason)).unwrap_or(Ending::External),
        _ if resolver.as_ref().is_some_and(|resolver| resolver.is_manual) => Ending::Manual,
        None if resolver.is_none() => of_earlier_release(&status.resolution),
        _ => Ending::External,
    }
}

fn of_earlier_release(note: &str) -> Ending {
    let found = PREFIXES.iter().find(|(_, prefix)| note.starts_with(prefix));
    found.map_or(Ending::External, |(ending, _)| *ending)
}

/// Returns the note of a resolution, which names the ending unless a person has written it.
pub(crate) fn note(ending: Ending, text: Phrase) -> Phrase {
    match ending {
        Ending::Recovered => phrase!("recovered: {text}"),
        Ending::Fixed => phrase!("fixed: {text}"),
        Ending::Superseded => phrase!("superseded: {text}"),
        Ending::Expired => phrase!("expired: {text}"),
        _ => text,
    }
}

/// Adds the condition to the fields of a status. `ending` is None for an open incident.
pub(crate) fn store(fields: &mut Value, issue: &Issue, ending: Option<Ending>, at: Timestamp) {
    let stored = || issue.status.clone().unwrap_or_default().conditions;
    let mut list = Vec::deserialize(&fields["conditions"]).unwrap_or_else(|_| stored());
    let mut conditions = Conditions::new(&mut list, issue, at);
    // A condition keeps its time as long as its status is the same.
    conditions.remove(ENDED);
    set(&mut conditions, ending);
    fields["conditions"] = json!(list);
}

/// Returns the conditions of an incident that has none yet.
pub(crate) fn first_conditions(ending: Option<Ending>, at: Timestamp) -> Vec<Condition> {
    let mut list = Vec::new();
    set(&mut Conditions::of_generation(&mut list, 0, at), ending);
    list
}

fn set(conditions: &mut Conditions<'_>, ending: Option<Ending>) {
    conditions.set(ENDED, ending.is_some(), json!(ending).as_str().unwrap_or("Open"), "");
}

/// Returns when an incident was last reopened, if it is open.
pub(crate) fn reopened_at(issue: &Issue) -> Option<Timestamp> {
    let status = issue.status.as_ref()?;
    let ended = object::find(&status.conditions, ENDED).filter(|it| it.status == ConditionStatus::False)?;
    // The first status gives both the start of the problem.
    ended.last_transition_time.filter(|at| Some(*at) > status.detected_at)
}

/// Returns the write that removes the ending of an incident that others have reopened. They can
/// leave `resolvedAt`, so the ending would count for their next resolution.
pub(crate) fn reset(issue: &Issue, now: Timestamp) -> Option<Verb> {
    let ended = object::find(&issue.status.as_ref()?.conditions, ENDED)?;
    (ended.status == ConditionStatus::True && is_open(issue)).then(|| {
        let mut fields = json!({});
        store(&mut fields, issue, None, now);
        Verb::PatchStatus(json!({ "status": fields }))
    })
}
