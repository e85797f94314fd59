//! Custom resources whose controller reports its errors only in events.

use jiff::SignedDuration;
use opsdeck_api::diagnosis::EvidenceOrigin;

use super::objects::Object;
use crate::{
    clues::objects::{Detail, Message, around},
    facts::{Index, dynamic::Health, event::is_warning},
    model::{Cause, Fix, Severity, Symptom, text::contains_any},
    rules::reasons,
};

/// Parts of the reasons of events.
const FAILURE_REASONS: &[&str] = &["Fail", "Err", "Invalid", "Reject"];
const MIN_REPETITIONS: u32 = 3;
/// The first attempts can fail while the other objects of an application are created.
const MIN_DURATION: SignedDuration = SignedDuration::from_mins(5);
/// The longest delay between the retries of controller-runtime is 1000 seconds.
const MAX_PAUSE: SignedDuration = SignedDuration::from_mins(20);

/// Reports an object whose status tells nothing, and whose controller keeps failing.
pub(super) fn check(index: &Index<'_>, object: &Object<'_>) -> Option<Symptom> {
    let (kind, namespace, name) = object.key();
    // Policy engines also write warnings, about objects that work.
    let mut events = index.events(kind, namespace, name).iter();
    let has_failed =
        events.any(|it| is_warning(it) && contains_any(it.reason.as_deref().unwrap_or_default(), FAILURE_REASONS));
    if !has_failed || !matches!(object.summary.health, Health::Unknown) || !object.object.is_judged() {
        return None;
    }
    let resource = object.resource();
    let goes_on = |Message { fact, detail, .. }: &Message| {
        let times = fact.evidence.time.zip(fact.last_time);
        fact.evidence.object == resource
            && fact.evidence.origin == EvidenceOrigin::Event
            && *detail > Detail::Plain
            && fact.count >= MIN_REPETITIONS
            && times
                .is_some_and(|(first, last)| last.duration_since(first) >= MIN_DURATION && index.age(last) <= MAX_PAUSE)
    };
    let fact = around(index, &resource, None).into_iter().find(goes_on)?.fact;
    let text = reasons::advice(&fact.evidence.text);
    let text = text.unwrap_or("Correct the error that the event names. The log of the controller can tell more.");
    let fix = Fix::new(text).describe(&resource);
    let detail = "The controller of this object reports a failure.";
    let symptom = Symptom::new(Cause::ResourceFailed, resource, Severity::Medium, detail).since(fact.evidence.time);
    Some(symptom.evidence([fact.evidence.at(fact.last_time)]).fix(fix))
}
