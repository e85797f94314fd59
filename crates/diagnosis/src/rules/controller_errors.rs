//! Errors in the log of a ready proxy or controller that name an Ingress or a custom resource.

mod lines;
mod subjects;

use jiff::SignedDuration;
use opsdeck_api::{Phrase, phrase};

use self::{lines::Error, subjects::Subjects};
use super::{effects::names_error, reasons::advice};
use crate::{
    clues::objects::{Detail, detail_of},
    facts::{Index, Workload, dynamic::Health, selection::DNS_NAMESPACE},
    graph::claims::{has_say, serves_ingress},
    model::{Cause, Fix, ResourceRef, Severity, Symptom},
};

const MIN_REPETITIONS: usize = 3;
/// A controller that still fails has logged its error within this time. The longest delay between
/// the retries of controller-runtime is 1000 seconds.
const MAX_PAUSE: SignedDuration = SignedDuration::from_mins(20);
/// The objects of an application are created one after the other, so a first error can end.
const MIN_DURATION: SignedDuration = SignedDuration::from_mins(5);
/// A single error tells nothing about the present after this time.
const MAX_SINGLE_AGE: SignedDuration = SignedDuration::from_hours(24);
/// A log can name hundreds of objects.
const MAX_FINDINGS_PER_CONTROLLER: usize = 5;

/// Adds a symptom for each object that a controller rejects. If the object has a symptom without a
/// reason, the error joins its evidence.
pub(super) fn add(index: &Index<'_>, symptoms: &mut Vec<Symptom>) {
    if index.cluster.ingresses.is_empty() && index.cluster.dynamic_objects.is_empty() {
        return;
    }
    let subjects = Subjects::new(index);
    for controller in lines::logged_workloads(index) {
        let mut errors = lines::errors(index, controller, &subjects);
        // An application can also name an object of another team.
        errors.retain(|error| error.has_controller_form || is_trusted(index, controller, &error.subject));
        errors.truncate(MAX_FINDINGS_PER_CONTROLLER);
        for error in errors {
            let is_trusted = is_trusted(index, controller, &error.subject);
            let mut known = symptoms.iter_mut().filter(|it| it.is_relevant());
            match known.find(|it| it.resource == error.subject || it.affected.contains(&error.subject)) {
                Some(symptom) => join(index, symptom, error, is_trusted),
                None if (is_trusted || may_learn_of_others(index, controller)) && lasts(index, &subjects, &error) => {
                    symptoms.push(report(&subjects, controller, error, is_trusted));
                }
                None => {}
            }
        }
    }
}

/// Returns whether the log of a workload is more than the word of another team.
fn is_trusted(index: &Index<'_>, controller: &Workload<'_>, subject: &ResourceRef) -> bool {
    has_say(&controller.resource, subject)
        || controller.resource.namespace == DNS_NAMESPACE
        || serves_ingress(index, controller, subject)
}

/// Returns whether a finding about a workload may show that an object of another namespace exists.
/// A tenant could otherwise test names by logging them. Only an admin can register a webhook.
fn may_learn_of_others(index: &Index<'_>, controller: &Workload<'_>) -> bool {
    let mut services = index.cluster.webhooks.iter().flat_map(|it| &it.services);
    index.cluster.is_private || services.any(|it| it.namespace == controller.resource.namespace)
}

fn lasts(index: &Index<'_>, subjects: &Subjects<'_, '_>, error: &Error) -> bool {
    // The status is the later word of the controller.
    let health = index.dynamic(&error.subject).map(|it| it.summary().health.clone());
    if !matches!(health, None | Some(Health::Unknown)) || subjects.has_appeared(error) {
        return false;
    }
    let is_settled = error.first.is_none_or(|first| index.age(first) >= MIN_DURATION);
    // Lines without a time can be of any age.
    let Some(last) = error.last else {
        return false;
    };
    let goes_on = error
        .first
        .is_some_and(|first| last.duration_since(first) >= MIN_DURATION / 2);
    let is_repeated = error.count >= MIN_REPETITIONS && goes_on && index.age(last) <= MAX_PAUSE;
    // A proxy reads an object only when something changes, so it rejects it once.
    let is_last_word = error.is_rejection && index.age(last) <= MAX_SINGLE_AGE && subjects.is_unchanged(error)
        // The cache of a controller fills after its start.
        && !Subjects::is_missed_itself(error);
    is_settled && (is_repeated || is_last_word)
}

fn join(index: &Index<'_>, symptom: &mut Symptom, error: Error, is_trusted: bool) {
    let has_reason = symptom.evidence.first().is_some_and(|it| detail_of(it) > Detail::Plain);
    let is_current = error
        .quote
        .time
        .is_none_or(|time| index.age(time) <= MAX_PAUSE || Some(time) >= symptom.since);
    if has_reason || !is_current || symptom.resource != error.subject || error.subject.group.is_empty() {
        return;
    }
    if !is_trusted {
        // Another team can write any line, so it neither leads the evidence nor chooses the fix.
        let has_own_reason = symptom.evidence.iter().skip(1).any(names_error);
        if !symptom.evidence.is_empty() && !has_own_reason {
            symptom.evidence.push(error.quote);
        }
        return;
    }
    if let Some(fix) = &mut symptom.fix
        && let Some(text) = advice(&error.quote.text)
    {
        fix.text = text.into();
    }
    symptom.evidence.insert(0, error.quote);
}

fn report(subjects: &Subjects<'_, '_>, controller: &Workload<'_>, error: Error, is_trusted: bool) -> Symptom {
    let (subject, source) = (&error.subject, &controller.resource);
    let text = match (subjects.elsewhere(&error), advice(&error.quote.text)) {
        (Some(other), _) => phrase!("Correct the reference in {subject}. The object of this name is {other}."),
        (None, Some(text)) => Phrase::from(text),
        (None, None) => phrase!("Correct what the error names in {subject}."),
    };
    let detail = phrase!("{source} is ready, but logs an error about {subject}.");
    let object = if is_trusted { subject } else { source };
    let cause = if is_trusted && subjects::is_route(subject) {
        Cause::RouteNotAccepted
    } else {
        Cause::ResourceFailed
    };
    let symptom = Symptom::new(cause, object.clone(), Severity::Medium, detail).fix(Fix::new(text).describe(object));
    symptom.since(error.first).confidence(0.6).evidence([error.quote])
}
