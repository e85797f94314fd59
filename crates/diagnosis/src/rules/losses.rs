//! Services and routes that have served, and have no ready pod now.
//!
//! Their deadline ends each time that a rule or the stage `expected` gives to pods that start.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};

use super::{explanation::list, moves::MOVE_TIME, waiting::START_TIME};
use crate::{
    facts::{Index, entrances::Loss},
    model::{
        Basis, Cause, Fix, ResourceRef, Severity, Symptom,
        time::{MAX_LOSS_TIME, after},
    },
};

/// Words in the names of Services that show the next release beside the one that serves.
const TRIAL_WORDS: &[&str] = &["canary", "preview"];

pub(crate) fn deadline(loss: &Loss) -> Timestamp {
    let period = loss.period;
    if period.is_move {
        return after(period.since, MOVE_TIME);
    }
    period.flapping_deadline().unwrap_or(after(period.since, MAX_LOSS_TIME))
}

/// Returns the present loss with the first deadline among those that a workload's pods would end.
pub(crate) fn of_workload<'i>(index: &'i Index<'_>, workload: &ResourceRef) -> Option<&'i Loss> {
    let losses = index.losses(&workload.namespace).iter();
    first(losses.filter(|loss| waits_for(index, loss, workload) && is_present(index, loss)))
}

pub(crate) fn is_overdue(index: &Index<'_>, workload: &ResourceRef) -> bool {
    of_workload(index, workload).is_some_and(|loss| index.now >= deadline(loss))
}

/// Returns the present loss that a symptom reports.
pub(crate) fn of_symptom<'i>(index: &'i Index<'_>, symptom: &Symptom) -> Option<&'i Loss> {
    // The affected workloads of other causes have symptoms of their own.
    let is_wait = symptom.cause == Cause::NodeCordoned || symptom.cause.info().basis == Basis::Wait;
    let waiting = if is_wait { symptom.affected.as_slice() } else { &[] };
    let workloads = waiting.iter().chain([&symptom.resource]);
    let losses = index.losses(&symptom.resource.namespace).iter();
    let of_entrance = losses.filter(|loss| is_about_entrance(symptom, loss) && is_present(index, loss));
    first(workloads.filter_map(|it| of_workload(index, it)).chain(of_entrance))
}

/// Prefers a switch among equal deadlines, because it tells more.
fn first<'i>(losses: impl Iterator<Item = &'i Loss>) -> Option<&'i Loss> {
    losses.min_by_key(|loss| (deadline(loss), loss.former.is_empty()))
}

/// Searches all observed changes, so callers select their losses first.
fn is_present(index: &Index<'_>, loss: &Loss) -> bool {
    loss.period.until.is_none() && is_needed(index, loss) && !is_being_repaired(index, loss)
}

/// Returns whether the pods of a Service's repair, or its clients, still have time to recover.
pub(crate) fn awaits_repair(index: &Index<'_>, service: &ResourceRef) -> bool {
    let is_recent = |loss: &Loss| loss.period.until.is_none_or(|until| index.age(until) < MAX_LOSS_TIME);
    let mut losses = index.losses(&service.namespace).iter();
    losses.any(|loss| loss.entrance == *service && is_recent(loss) && is_being_repaired(index, loss))
}

/// Returns whether a workload has lost its service, and a rollout is about to bring it back.
pub(crate) fn has_repair(index: &Index<'_>, workload: &ResourceRef) -> bool {
    let mut losses = index.losses(&workload.namespace).iter();
    losses.any(|it| it.period.until.is_none() && it.workloads.contains(workload) && is_being_repaired(index, it))
}

/// Returns whether a rollout has followed the report of a loss. People know of the outage, and the
/// start of the new pods must not become its cause, or a further incident.
fn is_being_repaired(index: &Index<'_>, loss: &Loss) -> bool {
    let Some(reported_at) = loss.period.reported_at else {
        return false;
    };
    index.cluster.observed_changes.iter().any(|change| {
        let is_timely = |time: Timestamp| time > reported_at && index.age(time) < START_TIME;
        change.time.is_some_and(is_timely)
            && change.field.starts_with("spec.template")
            && loss.workloads.contains(&change.resource)
    })
}

/// Returns false for a spare entrance of an application that still serves.
fn is_needed(index: &Index<'_>, loss: &Loss) -> bool {
    if !loss.period.has_standby {
        return true;
    }
    let is_trial = |service: &ResourceRef| service.name.split('-').any(|word| TRIAL_WORDS.contains(&word));
    if !loss.services.is_empty() && loss.services.iter().all(is_trial) {
        return false;
    }
    // Operators create a Service for each role, also if nobody reads from the replicas.
    let is_of_role = loss.is_unchanged && loss.entrance.kind == "Service";
    !is_of_role || !index.callers(&loss.entrance).is_empty()
}

fn waits_for(index: &Index<'_>, loss: &Loss, workload: &ResourceRef) -> bool {
    loss.workloads.contains(workload) && index.workload(workload).is_some_and(|it| !it.has_all_replicas())
}

fn is_about_entrance(symptom: &Symptom, loss: &Loss) -> bool {
    match symptom.cause {
        Cause::ServiceSelectorMismatch => loss.services.contains(&symptom.resource),
        Cause::ScaledToZero => loss.workloads.contains(&symptom.resource),
        _ => loss.services.is_empty() && symptom.resource == loss.entrance,
    }
}

/// Reports the overdue losses that neither a symptom nor a missing replica explains.
pub(super) fn add(index: &Index<'_>, symptoms: &mut Vec<Symptom>) {
    let mut overdue: Vec<&Loss> = index.all_losses().collect();
    overdue.retain(|loss| loss.period.until.is_none() && index.now >= deadline(loss) && is_needed(index, loss));
    overdue.sort_by_key(|&loss| &loss.entrance);
    for loss in overdue {
        let lacks_replicas = loss.workloads.iter().any(|it| waits_for(index, loss, it));
        if lacks_replicas
            || symptoms
                .iter()
                .any(|it| it.is_relevant() && is_about_entrance(it, loss))
        {
            continue;
        }
        let (cause, resource) = match loss.services.first() {
            Some(service) => (Cause::ServiceSelectorMismatch, service),
            None => (Cause::IngressBackendMissing, &loss.entrance),
        };
        symptoms.retain(|it| it.cause != cause || it.resource != *resource);
        let fix = Fix::new("Find out why no ready pod is selected, or send the requests back to the former pods.");
        let detail = phrase!("{} has served before, and reaches no ready pod now.", loss.entrance);
        let symptom = Symptom::new(cause, resource.clone(), Severity::Critical, detail);
        symptoms.push(symptom.since(Some(loss.period.since)).fix(fix.describe(resource)));
    }
}

/// Names the switch that has caused a loss.
pub(crate) fn describe_switch(loss: &Loss) -> Option<Phrase> {
    if loss.former.is_empty() || loss.is_unchanged {
        return None;
    }
    Some(phrase!(
        "{} was switched away from {}, which had served.",
        loss.entrance,
        list(&loss.former)
    ))
}
