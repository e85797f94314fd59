//! An alarm needs an effect. Lowers the symptoms that rest on a condition alone.

mod addresses;
mod children;

use jiff::SignedDuration;
use opsdeck_api::phrase;

pub(crate) use self::children::names_error;
use super::queues;
use crate::{
    facts::{
        Index, PodContext,
        pod::{is_active, is_ready, is_working},
    },
    graph::Relation,
    model::{Cause, Severity, Sight, Symptom},
};

/// Nobody waits for a claim that no pod has asked for in this time.
const UNUSED_TIME: SignedDuration = SignedDuration::from_hours(24);
const QUEUED: &str = "It waits for its turn in a queue.";

/// Each check returns the sentence that tells why a symptom has no effect.
type Check = fn(&Index<'_>, &Symptom) -> Option<&'static str>;

const CHECKS: &[Check] = &[queued_pods, locked_run, addresses::other_way, unused_claim];

/// Gives the lowest severity to each symptom without an effect. It is then shown only on request.
pub(super) fn lower(index: &Index<'_>, symptoms: &mut [Symptom]) {
    for symptom in symptoms.iter_mut().filter(|it| it.is_relevant()) {
        if let Some(reason) = CHECKS.iter().find_map(|check| check(index, symptom)) {
            mark_harmless(symptom, reason);
        }
    }
    children::lower(index, symptoms);
}

fn mark_harmless(symptom: &mut Symptom, reason: &'static str) {
    symptom.severity = Severity::Low;
    symptom.detail = phrase!("{} {reason:tr}", symptom.detail.trim_end());
}

fn queued_pods(index: &Index<'_>, symptom: &Symptom) -> Option<&'static str> {
    if !symptom.cause.info().seen.contains(&Sight::Pending) {
        return None;
    }
    let workload = index.workload(&symptom.resource)?;
    let pods = workload.pods.iter().copied();
    let mut waiting = pods.filter(|pod| is_active(pod) && !is_ready(pod) && !is_working(pod));
    let first = waiting.next()?;
    let is_queued = |pod| queues::is_queued(&PodContext { index, workload, pod });
    (is_queued(first) && waiting.all(is_queued)).then_some(QUEUED)
}

fn locked_run(index: &Index<'_>, symptom: &Symptom) -> Option<&'static str> {
    queues::waits_for_lock(index, symptom).then_some(QUEUED)
}

fn unused_claim(index: &Index<'_>, symptom: &Symptom) -> Option<&'static str> {
    let ("PersistentVolumeClaim", namespace, name) = symptom.resource.key() else {
        return None;
    };
    let claim = index.claim(namespace, name)?;
    let is_pending = claim.status.as_ref()?.phase.as_deref() == Some("Pending");
    // An owner creates its pods when the claim is bound. A recording can lack the pods.
    let has_owner = claim.metadata.owner_references.iter().flatten().next().is_some();
    let is_old = index.age(symptom.since?) >= UNUSED_TIME && symptom.cause != Cause::DeletionStuck;
    if !is_pending || !is_old || has_owner || index.workloads_in(namespace).next().is_none() {
        return None;
    }
    let specs = index.workloads_in(namespace).filter_map(|workload| workload.spec());
    let volumes = specs.flat_map(|spec| spec.volumes.iter().flatten());
    let mut claims = volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref());
    let is_used =
        claims.any(|claim| claim.claim_name == name) || !index.users(&symptom.resource, Relation::Mounts).is_empty();
    (!is_used).then_some("No workload uses the claim.")
}
