//! Decides whether a problem has lasted long enough to be reported.

use jiff::SignedDuration;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::phrase;

use crate::{
    facts::{Index, metadata::created},
    model::{Severity, Symptom},
};

/// Returns whether a problem has lasted for the settle time of its cause.
pub(crate) fn has_settled(index: &Index<'_>, symptom: &Symptom) -> bool {
    let settle_time = SignedDuration::try_from(symptom.cause.settle_time()).unwrap_or(SignedDuration::MAX);
    symptom.is_overdue || symptom.since.is_none_or(|since| index.age(since) >= settle_time)
}

/// Returns whether a symptom would replace the reported cause of its object before it has settled.
pub(crate) fn is_premature(index: &Index<'_>, symptom: &Symptom) -> bool {
    let past = &index.cluster.past;
    !has_settled(index, symptom)
        && !past.has_reported(&symptom.resource, symptom.cause)
        && past.reported.keys().any(|(object, _)| *object == symptom.resource)
}

/// Ends the settle time of the problems whose age a recording does not tell.
pub(crate) fn reveal_undated(index: &Index<'_>, symptoms: &mut [Symptom]) {
    for symptom in symptoms {
        if !has_settled(index, symptom) && symptom.since.is_some_and(|since| index.may_be_older(since)) {
            mark_undated(symptom);
        }
    }
}

/// Checks an object unless it is new, because the objects that it needs can still be missing.
pub(crate) fn unless_new(
    index: &Index<'_>,
    metadata: &ObjectMeta,
    check: impl FnOnce() -> Option<Symptom>,
) -> Option<Symptom> {
    if !index.is_new(metadata) {
        return check();
    }
    if !index.may_be_older(created(metadata)?) {
        return None;
    }
    let mut symptom = check()?;
    mark_undated(&mut symptom);
    Some(symptom)
}

/// Reports a problem that can be seconds or days old. It may be harmless, so it is never severe.
pub(crate) fn mark_undated(symptom: &mut Symptom) {
    symptom.is_overdue = true;
    symptom.severity = symptom.severity.min(Severity::Medium);
    symptom.detail = phrase!(
        "{} The recording does not tell how long this has lasted.",
        symptom.detail.trim_end()
    );
}
