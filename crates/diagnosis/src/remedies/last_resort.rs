//! The restart of a workload whose log shows that its processes or files are worn out.

use std::path::Path;

use k8s_openapi::api::core::v1::VolumeMount;

use super::shared_store;
use crate::{
    changes::topics::Topic,
    facts::{
        Index, Workload,
        config::used_config,
        metadata::created,
        past::MIN_SERVING_TIME,
        pod::{containers, is_active, started_at},
        stores::is_store,
    },
    graph::{Relation, errors::is_host},
    logs::{
        built_in::{self, BUILT_IN},
        pattern::Pattern,
        vocabulary::{TERMS, TEXTS},
    },
    model::{Cause, Evidence, Remedy, ResourceRef, Symptom, settings::words, text::has_any, time::EVIDENCE_WAIT},
    suspects::{Suspects, stale::MIN_WORKING_TIME},
};

/// "No connection became free" has this many words after "no".
const MAX_SHORTAGE_WORDS: usize = 3;
/// Words in the names and paths of volumes whose files nobody needs after a restart.
const TEMPORARY: &str = "cache|scratch|shm|temp|temporary|tmp";

/// Returns the restart of stateless pods that have worked before, if a line of a log speaks for it.
pub(super) fn replace_pods(index: &Index<'_>, symptom: &Symptom, suspects: &Suspects) -> Option<Remedy> {
    // A short problem ends by itself, and a better suspect can show late.
    let has_lasted = symptom.since.is_some_and(|since| index.age(since) >= EVIDENCE_WAIT);
    // More requests also use up pools and descriptors, and new pods get the same load.
    if !has_lasted || matches!(symptom.cause, Cause::TrafficOverload | Cause::CPUOverload) {
        return None;
    }
    if symptom.is_led_by_callee {
        return None;
    }
    let mut lines = symptom.evidence.iter().filter(|fact| fact.is_from_log());
    let workload = lines.find_map(|line| worn_out(index, symptom, line))?;
    let own = &workload.resource;
    let is_stateless = own.kind == "Deployment" && !is_store(workload) && index.needs(own, Relation::Mounts).is_empty();
    let mut pods = workload.pods.iter().filter(|pod| is_active(pod));
    let has_worked =
        pods.any(|pod| started_at(pod).and_then(|start| suspects.onset.healthy_time(start)) >= Some(MIN_WORKING_TIME));
    (is_stateless && has_worked && own.namespace == symptom.resource.namespace)
        .then(|| Remedy::ReplacePods { workload: own.clone() })
}

/// Returns the deletion of a pod that has worked, and now fails on a file that its earlier run has
/// left in an emptyDir.
pub(super) fn reset_volume(index: &Index<'_>, symptom: &Symptom, suspects: &Suspects) -> Option<Remedy> {
    let workload = index
        .workload(&symptom.resource)
        .filter(|it| it.resource.has_rollouts())?;
    let line = symptom.evidence.iter().find(|fact| fact.is_from_log())?;
    let pod = *workload.pods.iter().find(|pod| ResourceRef::of(**pod) == line.object)?;
    let keeps_failing = containers(pod).any(|it| !it.status.ready && it.status.restart_count > 1);
    let has_worked =
        created(&pod.metadata).and_then(|start| suspects.onset.healthy_time(start)) >= Some(MIN_SERVING_TIME);
    // A new pod lacks the same file, and has the same rights and limits.
    let is_of_setup = TEXTS.missing_file.occur_in(&line.text) || built_in::cause(&line.text).is_some();
    if !keeps_failing || !has_worked || is_of_setup || suspects.suspicion.is_some() {
        return None;
    }
    Some(Remedy::ResetVolume {
        workload: workload.resource.clone(),
        pod: line.object.name.clone(),
        volume: empty_dirs(workload, &line.text).next()?.name.clone(),
    })
}

/// Returns the workload whose restart would end the error in a line.
fn worn_out<'i, 'a>(index: &'i Index<'a>, symptom: &Symptom, line: &Evidence) -> Option<&'i Workload<'a>> {
    let is_author = |it: &&Workload<'_>| {
        it.resource == line.object || it.pods.iter().any(|pod| ResourceRef::of(*pod) == line.object)
    };
    let author = index.workloads_in(&line.object.namespace).find(is_author)?;
    if built_in::is_of_full_database(&line.text) {
        return only_client(index, symptom, author);
    }
    let has_empty_pool = BUILT_IN.find(&line.text, &[]).into_iter().any(Pattern::is_of_pool);
    // A neighbor that slows down or fills a store also empties the pools of its other clients.
    let is_of_connections = has_empty_pool || line.text.to_lowercase().contains("connection");
    let is_shortage = has_empty_pool || is_used_up(&line.text) || waits_for_pool(&line.text);
    if is_of_connections && is_shortage && shared_store::find(index, author, &line.text).is_some() {
        return None;
    }
    let is_leak = has_empty_pool || is_used_up(&line.text) || fills_temporary_volume(author, &line.text);
    let has_stopped = if author.resource == symptom.resource {
        Topic::of_line(&line.text) == Some(Topic::LostConnection) || waits_for_pool(&line.text)
    } else {
        let mut containers = index.cluster.log_counts.containers(&author.resource);
        containers.any(|(_, counts)| {
            counts
                .exception_before_silence()
                .is_some_and(|it| it.example == line.text.as_str())
        })
    };
    // A server that is down also closes connections, and ends the threads that use them.
    let is_stuck = has_stopped
        && author.has_all_replicas()
        && (index.callees(author).iter().filter_map(|it| index.workload(it))).all(Workload::has_all_replicas);
    (is_leak || is_stuck).then_some(author)
}

/// Returns whether an error tells that the process has run out of something that it holds itself.
fn is_used_up(line: &str) -> bool {
    let all = words(line);
    let has_none_free = all.iter().enumerate().any(|(position, word)| {
        let next = &all[position + 1..all.len().min(position + 1 + MAX_SHORTAGE_WORDS)];
        word == "no" && has_any(next, "free|idle") && (TERMS.pooled.occur_in(next) || TERMS.lending.occur_in(&all))
    });
    let is_shortage = has_none_free || (TERMS.pooled.occur_in(&all) && TERMS.used_up.occur_in(&all));
    TERMS.leaks.occur_in(&all) || (is_shortage && !TERMS.not_held.occur_in(&all))
}

fn waits_for_pool(line: &str) -> bool {
    let all = words(line);
    has_any(&all, "pool") && has_any(&all, "timed out|timeout") && TERMS.borrowing.occur_in(&all)
}

/// Returns whether a line tells that an emptyDir for temporary files is full.
fn fills_temporary_volume(workload: &Workload<'_>, line: &str) -> bool {
    // The medium tells nothing: a volume in memory can hold the only copy of a queue.
    let is_temporary = |it: &VolumeMount| has_any(&words(&format!("{} {}", it.name, it.mount_path)), TEMPORARY);
    built_in::cause(line) == Some(Cause::DiskFull) && empty_dirs(workload, line).any(is_temporary)
}

/// Returns the mounts of the emptyDir volumes that have the paths in a line.
fn empty_dirs<'w>(workload: &'w Workload<'_>, line: &'w str) -> impl Iterator<Item = &'w VolumeMount> {
    let paths = line.split(|c: char| !c.is_alphanumeric() && !"/._-".contains(c));
    let named = paths.filter_map(|path| {
        let mounts = workload.containers().flat_map(|it| it.volume_mounts.iter().flatten());
        // Another volume can be mounted within the emptyDir.
        let above = mounts.filter(|it| Path::new(path).starts_with(&it.mount_path));
        above.max_by_key(|it| it.mount_path.len())
    });
    named.filter(|mount| {
        let mut volumes = workload.spec().into_iter().flat_map(|it| it.volumes.iter().flatten());
        volumes.any(|it| it.name == mount.name && it.empty_dir.is_some())
    })
}

/// Returns the client that holds the connections of a full server. Among several, the one that is
/// refused can be the victim.
fn only_client<'i, 'a>(index: &'i Index<'a>, symptom: &Symptom, author: &'i Workload<'a>) -> Option<&'i Workload<'a>> {
    let mut hosts = symptom.blames.iter().filter(|it| is_host(it));
    if hosts.any(|it| index.users(it, Relation::Calls).len() > 1) {
        return None;
    }
    let mut servers = index.callees(author);
    servers.extend([symptom.resource.clone(), author.resource.clone()]);
    servers.retain(|it| index.workload(it).is_some_and(is_store));
    let is_client = |it: &&Workload<'_>| !servers.contains(&it.resource) && it.pods.iter().any(|pod| is_active(pod));
    let callers = servers.iter().flat_map(|server| index.callers(server));
    let known = callers.filter_map(|it| index.workload(it)).chain([author]);
    let mut clients: Vec<_> = known.filter(is_client).collect();
    // A client can have the address in its code or in a Secret. The callers of a client fail, too.
    let calls_client = |it: &Workload<'a>| {
        let mut callees = index.callees(it).into_iter();
        callees.any(|callee| {
            !servers.contains(&callee) && (callee == author.resource || symptom.affected.contains(&callee))
        })
    };
    let is_refused = |it: &Workload<'a>| {
        let mut errors = index.cluster.log_counts.open_errors(&it.resource);
        errors.any(|error| built_in::cause(error.line()) == Some(Cause::DatabaseConnectionsExhausted))
    };
    let affected = symptom.affected.iter().filter_map(|it| index.workload(it));
    clients.extend(affected.filter(|it| is_client(it) && (is_refused(it) || !calls_client(it))));
    // Opsdeck cannot tell which Secret has the address, so any other user of them can be a client.
    let secrets: Vec<_> = clients
        .iter()
        .flat_map(|it| used_config(it))
        .filter(|it| it.kind == "Secret")
        .collect();
    let neighbors = index.workloads_in(&author.resource.namespace).filter(is_client);
    clients.extend(neighbors.filter(|it| !is_store(it) && used_config(it).any(|used| secrets.contains(&used))));
    let first = *clients.first()?;
    clients.iter().all(|it| it.resource == first.resource).then_some(first)
}
