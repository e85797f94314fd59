//! Pods that something removes again and again, while their replacements run in between.
//!
//! The Eviction API leaves neither a pod nor an event, so only the creations tell of it.

use jiff::SignedDuration;
use opsdeck_api::{WorkloadKind, phrase};

use crate::{
    facts::{
        Index, Workload,
        event::{event_evidence, event_message, event_time, first_time, has_reason},
        metadata::{created, name},
    },
    model::{Cause, Fix, Severity, Symptom},
    rules::scale_event,
};

/// A drain of all nodes can move each pod a few times.
const MAX_CREATIONS_PER_REPLICA: i64 = 5;
const MIN_DURATION: SignedDuration = SignedDuration::from_mins(2);

pub(crate) fn check_replacements(index: &Index<'_>) -> Vec<Symptom> {
    let serving = index
        .workloads
        .iter()
        .filter(|it| it.resource.has_rollouts() && it.ready > 0);
    serving.filter_map(|workload| check(index, workload)).collect()
}

fn check(index: &Index<'_>, workload: &Workload<'_>) -> Option<Symptom> {
    let resource = &workload.resource;
    let replica_sets = index.replica_sets(resource).iter();
    let current = replica_sets.filter(|set| set.spec.as_ref().is_some_and(|spec| spec.replicas != Some(0)));
    let mut controllers = current.map(|set| ("ReplicaSet", name(&set.metadata)));
    // The pods of a DaemonSet come and go with the nodes.
    let (kind, controller) = if WorkloadKind::has_ordinals(&resource.kind) {
        (resource.kind.as_str(), resource.name.as_str())
    } else {
        controllers.next()?
    };
    // Events outlive an earlier installation with the same names.
    let scaled = scale_event(index, resource, "").and_then(event_time);
    let start = created(workload.metadata?)?.max(scaled.unwrap_or_default());
    let events = index.events(kind, &resource.namespace, controller).iter().copied();
    let events = events.filter(|event| first_time(event) >= Some(start));
    // The controller deletes pods itself when it scales down or rolls out.
    if events.clone().any(|event| has_reason(event, &["SuccessfulDelete"])) {
        return None;
    }
    // A StatefulSet reports its claims with the same reason.
    let creations =
        events.filter(|event| has_reason(event, &["SuccessfulCreate"]) && !event_message(event).contains(" Claim "));
    let last = creations.clone().next().filter(|last| index.is_recent(last))?;
    let first = creations.clone().filter_map(first_time).min()?;
    let count: i64 = creations.map(|event| i64::from(event.count.unwrap_or(1))).sum();
    let is_loop = count > MAX_CREATIONS_PER_REPLICA * i64::from(workload.desired.max(1))
        && event_time(last)?.duration_since(first) > MIN_DURATION;
    is_loop.then(|| {
        let detail = phrase!(
            "Something evicts or deletes the pods: {count} were created. {}",
            workload.replicas()
        );
        let fix =
            Fix::new("Find out what removes them: a descheduler, an autoscaler, preemption or a NoExecute taint.")
                .list(&resource.namespace, &["events", "--sort-by=lastTimestamp"]);
        Symptom::new(Cause::Evicted, resource.clone(), Severity::Medium, detail)
            .titled("pods are replaced again and again")
            .since(Some(first))
            .confidence(0.6)
            .evidence([event_evidence(last)])
            .fix(fix)
    })
}
