//! Custom resources and APIServices whose status reports a problem.

mod advice;
mod explanation;
mod objects;
mod runs;
mod warnings;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use self::{
    explanation::Explanation,
    objects::{Object, Objects},
};
use super::helm;
use crate::{
    facts::{
        Index,
        dynamic::{Level, Problem, Product},
    },
    model::{Cause, Evidence, Fix, Severity, Symptom},
};

/// This many objects of a kind with the same error have a common cause.
const MIN_COMMON_FAILURES: usize = 5;
/// cert-manager starts a renewal within seconds, if it runs.
const MAX_RENEWAL_DELAY: SignedDuration = SignedDuration::from_hours(1);

pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let objects = Objects::new(index);
    let mut releases = helm::unfinished_releases(index);
    let mut symptoms = Vec::new();
    for object in objects.iter().filter(|object| !object.summary.is_run) {
        let Some(mut symptom) = check_object(index, &objects, object) else {
            continue;
        };
        if let Some(release) = object.links().and_then(|links| links.release.as_ref()) {
            helm::link(index, release, &mut releases, &mut symptom);
        }
        symptoms.push(symptom);
    }
    link_common_failures(&mut symptoms);
    symptoms.extend(runs::check(index, &objects));
    symptoms.extend(releases.values().map(|release| release.symptom(index)));
    symptoms
}

fn check_object(index: &Index<'_>, objects: &Objects<'_>, object: &Object<'_>) -> Option<Symptom> {
    let Some(problem) = object.problem() else {
        return check_renewal(index, object).or_else(|| warnings::check(index, object));
    };
    let Explanation { evidence, causes } = Explanation::of(index, objects, object, problem);
    let mut symptom = advice::symptom(index, object, problem, evidence).since(since(index, object, problem));
    symptom.consequence_of = causes;
    symptom
        .affected
        .extend(object.links().and_then(|links| links.secret.clone()));
    if Product::of(object.object) == Some(Product::Gateway) && !problem.is_partial {
        symptom.affected.extend(objects.dependents(object));
    }
    Some(symptom)
}

/// Returns the start of a problem. Without a time in the status, a new object still gets its time
/// to settle.
fn since(index: &Index<'_>, object: &Object<'_>, problem: &Problem) -> Option<Timestamp> {
    let is_new = |created: &Timestamp| index.age(*created).unsigned_abs() < Cause::ResourceStuck.settle_time();
    problem.since.or_else(|| object.object.created().filter(is_new))
}

/// Reports a certificate that cert-manager has not started to renew.
fn check_renewal(index: &Index<'_>, object: &Object<'_>) -> Option<Symptom> {
    let links = object.links()?;
    let (renews, expires) = links.renews.zip(links.expires)?;
    if index.age(renews) < MAX_RENEWAL_DELAY {
        return None;
    }
    let (cause, severity, validity) = advice::validity(index, expires);
    let detail = phrase!("cert-manager has not started to renew the certificate. {validity}");
    let evidence =
        Evidence::status(object.resource(), phrase!("renewalTime is {renews}")).named("status of the certificate");
    let fix = Fix::new("Check that cert-manager runs.")
        .list("", &["pods", "-A", "-l", "app.kubernetes.io/name=cert-manager"]);
    let symptom = Symptom::new(cause, object.resource(), severity, detail).since(Some(renews));
    Some(symptom.evidence([evidence]).affects(links.secret.clone()).fix(fix))
}

/// Makes the oldest of many symptoms with the same error the explanation of the others.
fn link_common_failures(symptoms: &mut [Symptom]) {
    let mut groups: BTreeMap<_, Vec<&mut Symptom>> = BTreeMap::new();
    for symptom in symptoms.iter_mut().filter(|symptom| symptom.is_relevant()) {
        let Some(quote) = symptom.evidence.first() else {
            continue;
        };
        // A message that wraps an error has a colon of its own. Others fit many different causes,
        // so they only join the copies of one object.
        let is_specific = quote.text.matches(": ").count() > 1;
        let name = (!is_specific).then(|| symptom.resource.name.clone());
        let key = (symptom.resource.kind.clone(), name, quote.text.to_string());
        groups.entry(key).or_default().push(symptom);
    }
    for mut group in groups.into_values().filter(|group| group.len() >= MIN_COMMON_FAILURES) {
        group.sort_by(|a, b| (a.since, &a.resource).cmp(&(b.since, &b.resource)));
        let oldest = group[0].resource.clone();
        for symptom in &mut group[1..] {
            symptom.consequence_of.push(oldest.clone());
        }
    }
}

/// Returns the severity of a problem whose effect is unknown.
fn default_severity(problem: &Problem) -> Severity {
    match problem.level {
        Level::Warning => Severity::Low,
        _ => Severity::Medium,
    }
}
