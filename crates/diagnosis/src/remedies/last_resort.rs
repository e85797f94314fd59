//! The replacement of pods, for a problem that nothing explains.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Pod;

use crate::{
    changes::topics::Topic,
    facts::{
        Index,
        metadata::name,
        pod::{is_active, started_at},
    },
    graph::Relation,
    model::{Cause, Remedy, Symptom},
    rules::is_store,
    suspects::{
        Suspects,
        stale::{MIN_WORKING_TIME, last_failure},
    },
};

/// A short problem ends by itself, and a better suspect can show late.
const LAST_REMEDY_DELAY: SignedDuration = SignedDuration::from_secs(40);

/// Returns the replacement of ready, stateless pods that have worked before.
pub(super) fn replace_pods(index: &Index<'_>, symptom: &Symptom, suspects: &Suspects) -> Option<Remedy> {
    let workload = index.workload(&symptom.resource)?;
    let is_unexplained = matches!(symptom.cause, Cause::RequestsFail | Cause::SlowResponses)
        && symptom.since.is_some_and(|since| index.age(since) >= LAST_REMEDY_DELAY)
        && (symptom.blames.is_none() || suspects.topic == Some(Topic::LostConnection));
    let is_stateless = workload.resource.kind == "Deployment"
        && !is_store(workload)
        && index.needs(&workload.resource, Relation::Mounts).is_empty();
    if !is_unexplained || !is_stateless || !workload.has_all_replicas() {
        return None;
    }
    let has_worked = |pod: &&Pod| {
        is_active(pod) && started_at(pod).and_then(|start| suspects.onset.healthy_time(start)) >= Some(MIN_WORKING_TIME)
    };
    let pods = workload.pods.iter().copied().filter(has_worked);
    let mut pods: Vec<_> = pods.map(|pod| name(&pod.metadata).to_owned()).collect();
    if pods.is_empty() {
        return None;
    }
    pods.sort_by_cached_key(|pod| (last_failure(index, workload, pod).is_none(), pod.clone()));
    let workload = workload.resource.clone();
    Some(Remedy::ReplacePods { workload, pods })
}
