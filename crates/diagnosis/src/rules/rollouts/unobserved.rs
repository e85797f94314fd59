//! Workloads whose last change their controller has not read.

use jiff::Timestamp;
use opsdeck_api::phrase;

use crate::{
    facts::{BuiltInKind, Index, Workload, managers::last_write},
    model::{Cause, Evidence, Fix, ResourceRef, Symptom},
    rules::{settle::mark_undated, waiting::START_TIME},
};

pub(super) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let cluster = index.cluster;
    let deployments = cluster.deployments.iter();
    let stateful_sets = cluster.stateful_sets.iter();
    let daemon_sets = cluster.daemon_sets.iter();
    deployments
        .filter_map(|object| check_object(index, &**object, object.status.as_ref()?.observed_generation?))
        .chain(
            stateful_sets
                .filter_map(|object| check_object(index, &**object, object.status.as_ref()?.observed_generation?)),
        )
        .chain(
            daemon_sets
                .filter_map(|object| check_object(index, &**object, object.status.as_ref()?.observed_generation?)),
        )
        .collect()
}

fn check_object<K: BuiltInKind>(index: &Index<'_>, object: &K, observed: i64) -> Option<Symptom> {
    let metadata = object.metadata();
    let generation = metadata.generation.filter(|generation| *generation > observed)?;
    let workload = index.workload(&ResourceRef::of(object))?;
    let last_action = last_action(index, workload);
    // Each change is unobserved for a moment, and not each one has a time. A write that the
    // controller has acted on does not tell the time of a later change.
    let written = last_write(K::KIND, metadata);
    let mut changes = index.cluster.observed_changes.iter();
    let seen = changes.rfind(|change| change.resource == workload.resource);
    let changed = written.max(seen.and_then(|change| change.time));
    let since = changed.filter(|_| changed > last_action);
    let is_idle = last_action.is_some_and(|time| index.age(time) >= START_TIME);
    let is_undated = changed.is_none() && index.cluster.time_is_lower_limit && is_idle;
    if since.is_none() && !is_undated {
        return None;
    }
    let detail = phrase!(
        "The controller has not read the last change, so the pods stay as they are. {}",
        workload.replicas()
    );
    let text = format!("generation {generation}, observedGeneration {observed}");
    let fix = Fix::new("Check the kube-controller-manager, and the admission webhooks that can refuse its writes.")
        .list("kube-system", &["lease", "kube-controller-manager", "-o", "yaml"]);
    let resource = workload.resource.clone();
    let mut symptom = Symptom::new(Cause::ChangeNotObserved, resource, workload.severity(), detail)
        .since(since)
        .evidence([Evidence::status(workload.resource.clone(), text)])
        .fix(fix);
    let system = index.workloads_in("kube-system").map(|workload| &workload.resource);
    let managers = system.filter(|resource| resource.name.starts_with("kube-controller-manager"));
    symptom.consequence_of = managers.cloned().collect();
    if is_undated {
        mark_undated(&mut symptom);
    }
    Some(symptom)
}

/// Returns when the controller last created a pod or updated a condition of a workload.
fn last_action(index: &Index<'_>, workload: &Workload<'_>) -> Option<Timestamp> {
    let pods = workload.pods.iter().map(|pod| &pod.metadata.creation_timestamp);
    let conditions = index.deployment_conditions(&workload.resource).iter();
    let updates = conditions.map(|condition| &condition.last_update_time);
    pods.chain(updates).flatten().map(|time| time.0).max()
}
