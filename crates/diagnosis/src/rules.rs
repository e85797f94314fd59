//! The rules that find problems. Each module covers one area.

mod admission;
mod autoscaling;
mod bare_events;
mod certificates;
mod configuration;
mod connections;
mod custom;
mod deletion;
pub(crate) mod dns;
mod explanation;
pub(crate) mod fallback;
pub(crate) mod helm;
pub(crate) mod hosts;
mod images;
mod ingress;
mod jobs;
mod logs;
mod names;
mod nodes;
mod patch;
mod pods;
mod probes;
mod removed_apis;
mod rollouts;
mod runtime;
mod scheduling;
mod services;
mod signals;
pub(crate) mod standby;
mod storage;
mod twins;

pub use self::{
    bare_events::{BareEvent, diagnose_events},
    jobs::next_run,
    logs::{
        LogRules,
        bare::{diagnose_log, is_log},
        log_translations, matching_message_ids,
    },
};
pub(crate) use self::{
    images::registry_of,
    logs::{
        continues_error, error_text, error_weight, is_database, names_cause, split_time, team_error, without_colors,
    },
    pods::containers_to_explain,
    probes::{CERTAIN, spec::budget as probe_budget},
    rollouts::{previous_replicas, scale_event},
    runtime::{MAX_BACK_OFF, retry_deadline},
    scheduling::usable_nodes,
    services::containers_to_confirm,
};
use crate::{Cause, Finding, graph, index::Index};

/// Returns the findings of all rules.
pub(crate) fn check(index: &Index<'_>) -> Vec<Finding> {
    let findings = [
        nodes::check(index),
        pods::check(index),
        runtime::check_repeated_evictions(index),
        runtime::check_replacements(index),
        admission::check(index),
        rollouts::check(index),
        storage::check_unused_claims(index),
        storage::check_sizes(index),
        services::check(index),
        connections::check(index),
        ingress::check(index),
        logs::check(index),
        jobs::check(index),
        autoscaling::check(index),
        certificates::check(index),
        deletion::check(index),
        custom::check(index),
    ];
    let findings = findings.into_iter().flatten().map(nodes::blame_cordoned_node);
    let mut findings: Vec<Finding> = findings.collect();
    logs::explain_missing_objects(index, &mut findings);
    nodes::blame_network_plugin(index, &mut findings);
    nodes::join_common_faults(index, &mut findings);
    nodes::blame_kube_proxy(index, &mut findings);
    let stopped = rollouts::check_stopped(index, &index.workloads, &findings);
    findings.extend(stopped);
    signals::add(index, &mut findings);
    graph::errors::link(index, &mut findings);
    // The errors of ready pods can show that a workload without replicas is needed.
    let unused = findings.extract_if(.., |it| it.cause == Cause::ScaledToZero && !it.is_relevant());
    let unused = Vec::from_iter(unused.filter_map(|it| index.workload(&it.resource)));
    let stopped = rollouts::check_stopped(index, unused, &findings);
    findings.extend(stopped);
    dns::merge(index, findings)
}
