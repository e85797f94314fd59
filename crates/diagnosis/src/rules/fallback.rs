//! Reports the workloads that are not as desired, although no rule has found a cause.

mod explain;
mod shortfall;

use foldhash::{HashMap, HashSet};
use opsdeck_api::{WorkloadKind, diagnosis::EvidenceOrigin};

use self::shortfall::Subject;
pub(crate) use self::shortfall::controller_events;
pub(super) use self::{explain::evidence, shortfall::Shortfall};
use super::{
    losses,
    settle::{has_settled, mark_undated},
    waiting::{has_start_error, is_within_startup_budget},
};
use crate::{
    facts::{Index, PodContext, Workload},
    model::{Basis, Evidence, ResourceRef, Symptom},
};

/// Adds a symptom for each overdue workload without one. Returns the workloads that still have
/// time.
pub(crate) fn add(index: &Index<'_>, symptoms: &mut Vec<Symptom>) -> Vec<ResourceRef> {
    let explained = explained(index, symptoms);
    let hidden = symptoms.iter().filter(|symptom| !symptom.is_relevant());
    let guesses: HashMap<&ResourceRef, &Symptom> = hidden.map(|symptom| (&symptom.resource, symptom)).collect();
    let mut added = Vec::new();
    let mut starting = Vec::new();
    for workload in &index.workloads {
        if explained.contains(&workload.resource) || index.is_being_deleted(workload) {
            continue;
        }
        let Some(shortfall) = Shortfall::find(index, workload) else {
            continue;
        };
        let is_overdue = shortfall.is_overdue(index) || losses::is_overdue(index, &workload.resource);
        if !is_overdue && !may_be_overdue(index, workload, &shortfall) {
            starting.push(workload.resource.clone());
            continue;
        }
        let guess = guesses.get(&workload.resource);
        let object = workload.resource.clone();
        let guess = guess.map(|guess| Evidence::new(EvidenceOrigin::Other, object, "possible cause", &guess.detail));
        let mut symptom = explain::symptom(index, workload, &shortfall).evidence(guess);
        if is_overdue {
            symptom.is_overdue = true;
        } else {
            mark_undated(&mut symptom);
        }
        added.push(symptom);
    }
    symptoms.extend(added);
    starting
}

/// Returns the workloads whose state a symptom already reports, or will report in time.
///
/// Other affected workloads get a symptom of their own. The stage `roots` folds it into the cause,
/// which takes over its severity and ends its settle time.
fn explained<'f>(index: &Index<'_>, symptoms: &'f [Symptom]) -> HashSet<&'f ResourceRef> {
    let is_wait = |symptom: &Symptom| symptom.cause.info().basis == Basis::Wait;
    let relevant = symptoms.iter().filter(|symptom| symptom.is_relevant());
    // A symptom without a time is about a setting. It does not know whether the pods work.
    let is_about_state = |symptom: &Symptom| symptom.since.is_some() && has_settled(index, symptom);
    let complete = relevant.filter(|symptom| is_wait(symptom) || is_about_state(symptom));
    let workloads = complete.flat_map(|symptom| {
        let affected = symptom.affected.iter().filter(move |affected| {
            match symptom.resource.kind.as_str() {
                _ if is_wait(symptom) => true,
                "Namespace" => true,
                // These pods exist only for their node.
                "Node" => WorkloadKind::runs_per_node(&affected.kind) || affected.kind == "Pod",
                _ => false,
            }
        });
        affected.chain([&symptom.resource])
    });
    workloads.collect()
}

/// Returns whether a shortfall only seems new, because a recording does not tell its own time.
fn may_be_overdue(index: &Index<'_>, workload: &Workload<'_>, shortfall: &Shortfall<'_>) -> bool {
    // A time in the future is the end of a wait that the workload asks for.
    let since = shortfall.since.filter(|since| *since <= index.now);
    if !since.is_some_and(|since| index.may_be_older(since)) {
        return false;
    }
    let Subject::UnreadyPod(pod) = shortfall.subject else {
        return true;
    };
    let pod = PodContext { index, workload, pod };
    // Events expire, the kubelet enforces the startup probe, and a Deployment has a deadline.
    let is_new = pod.events().next().is_some() || is_within_startup_budget(&pod) || is_progressing(index, workload);
    has_start_error(&pod) || !is_new
}

fn is_progressing(index: &Index<'_>, workload: &Workload<'_>) -> bool {
    let mut conditions = index.deployment_conditions(&workload.resource).iter();
    conditions.any(|condition| condition.reason.as_deref() == Some("ReplicaSetUpdated"))
}
