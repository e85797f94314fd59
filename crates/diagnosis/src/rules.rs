//! The rules that find what is wrong with one object. Each module covers one area.

pub(crate) mod admission;
mod autoscaling;
mod certificates;
mod configuration;
mod connections;
mod controller_errors;
mod custom;
mod deletion;
pub(crate) mod dns;
mod effects;
mod explanation;
pub(crate) mod fallback;
pub(crate) mod helm;
pub(crate) mod images;
mod ingress;
mod jobs;
pub(crate) mod logs;
pub(crate) mod losses;
pub(crate) mod moves;
mod named_servers;
mod names;
mod nodes;
mod patch;
pub(crate) mod pods;
mod probes;
mod queues;
mod reasons;
mod removed_apis;
mod rollouts;
pub(crate) mod routers;
mod runtime;
mod scheduling;
mod services;
pub(crate) mod settle;
mod signals;
mod standby;
mod storage;
mod twins;
pub(crate) mod waiting;

pub use self::jobs::next_run;
pub(crate) use self::{
    autoscaling::higher_maximum,
    effects::names_error,
    logs::is_store,
    named_servers::silent_host,
    nodes::is_network_plugin,
    pods::containers_to_explain,
    probes::{CERTAIN, spec::budget as probe_budget},
    rollouts::{previous_replicas, scale_event},
    runtime::{MAX_BACK_OFF, retry_deadline},
    scheduling::usable_nodes,
    services::containers_to_confirm,
};
use crate::{
    facts::Index,
    model::{Cause, ResourceRef, Symptom},
};

/// The rules that need no result of another rule.
const RULES: &[fn(&Index<'_>) -> Vec<Symptom>] = &[
    nodes::check,
    pods::check,
    runtime::check_repeated_evictions,
    runtime::check_replacements,
    admission::check,
    rollouts::check,
    storage::check_unused_claims,
    storage::check_sizes,
    services::check,
    connections::check,
    ingress::check,
    logs::check,
    jobs::check,
    autoscaling::check,
    certificates::check,
    deletion::check,
    custom::check,
];

/// The result of all rules.
pub(crate) struct Checked {
    pub symptoms: Vec<Symptom>,
    /// The workloads without a symptom that still have time to start.
    pub starting: Vec<ResourceRef>,
}

pub(crate) fn check(index: &Index<'_>) -> Checked {
    let found = RULES.iter().flat_map(|rule| rule(index));
    let mut symptoms: Vec<Symptom> = found.map(nodes::blame_cordoned_node).collect();

    // These rules need the symptoms of the ones above them.
    logs::date_errors(index, &mut symptoms);
    logs::explain_missing_objects(index, &mut symptoms);
    nodes::blame_network_plugin(index, &mut symptoms);
    nodes::join_common_faults(index, &mut symptoms);
    nodes::blame_kube_proxy(index, &mut symptoms);
    runtime::explain_memory_pressure(index, &mut symptoms);
    let stopped = rollouts::check_stopped(index, &index.workloads, &symptoms);
    symptoms.extend(stopped);
    signals::add(index, &mut symptoms);
    controller_errors::add(index, &mut symptoms);
    nodes::blame_failed_disk(index, &mut symptoms);
    named_servers::link(index, &mut symptoms);
    signals::blame_load(index, &mut symptoms);
    check_unused_again(index, &mut symptoms);
    let mut symptoms = dns::merge(index, symptoms);
    settle::reveal_undated(index, &mut symptoms);
    autoscaling::add_reached_maximums(index, &mut symptoms);
    effects::lower(index, &mut symptoms);
    let starting = fallback::add(index, &mut symptoms);
    losses::add(index, &mut symptoms);
    reasons::add(index, &mut symptoms);
    standby::lower(index, &mut symptoms);
    Checked { symptoms, starting }
}

/// Checks the workloads without replicas that seemed unused. The errors of ready pods can show that
/// one is needed.
fn check_unused_again(index: &Index<'_>, symptoms: &mut Vec<Symptom>) {
    let unused = symptoms.extract_if(.., |it| it.cause == Cause::ScaledToZero && !it.is_relevant());
    let unused: Vec<_> = unused.filter_map(|it| index.workload(&it.resource)).collect();
    let stopped = rollouts::check_stopped(index, unused, symptoms);
    symptoms.extend(stopped);
}
