//! The Jobs and init containers that have run with access to the data of a workload.

use std::{cmp::Reverse, collections::BTreeSet};

use opsdeck_api::{Phrase, phrase, remark::RemarkKind};

use super::routine::Routine;
use crate::{
    changes::listing::rollouts,
    facts::{
        Workload,
        event::{event_evidence, first_time, has_reason},
        metadata::created,
        migrations,
        pod::containers,
        runs::{self, Run, RunState, is_scheduled, log_end},
        traces::Mark,
    },
    model::{
        Change, ResourceRef,
        remark::Remark,
        time::{MARGIN, TIME_TOLERANCE},
    },
    remedies::{
        data_access::{access_of_containers, access_of_spec, data_access, store_addresses},
        surroundings::Surroundings,
    },
};

const MAX_NAMED_OBJECTS: usize = 3;

pub(super) fn jobs(around: &Surroundings<'_, '_>, routine: &Routine<'_, '_, '_>) -> Vec<Remark> {
    let index = around.index;
    let own: BTreeSet<_> = around.workloads.iter().flat_map(|it| data_access(index, it)).collect();
    if own.is_empty() {
        return Vec::new();
    }
    let namespaces = around.namespaces();
    let shared_with = |run: &Run| {
        let spec = run.spec().cloned().unwrap_or_default();
        let mut shared = &access_of_spec(index, &run.resource, spec) & &own;
        // The other tenants of a shared server have their own data.
        if !namespaces.contains(run.resource.namespace.as_str()) {
            shared.retain(|it| namespaces.contains(it.namespace.as_str()) || it.namespace == run.resource.namespace);
        }
        shared
    };
    let mut runs = runs::find(around.cluster, |run| {
        is_new(around, run) && !shared_with(run).is_empty()
    });
    runs.sort_by_key(|run| Reverse(run.started));
    let migrations = migrations::find(around.cluster, |it| runs.iter().any(|run| run.resource.namespace == it));
    let migrated: Vec<_> = migrations.iter().filter_map(|it| it.run(&runs)).cloned().collect();
    let has_migrated = |run: &Run| migrated.iter().any(|it| it.is_same(run));
    // Of the runs of a schedule, one that has migrated data stands for all, or else the last one.
    runs.sort_by_key(|run| !has_migrated(run));
    let mut schedules = BTreeSet::new();
    runs.retain(|run| run.schedule().is_none_or(|it| schedules.insert(it)));
    let remark = |run: &Run| {
        let (id, is_usual) = match run.schedule() {
            Some(cron_job) => {
                let has_failed = matches!(run.state, RunState::Failed(_));
                (
                    cron_job.to_string(),
                    !has_failed && is_usual_schedule(around, &cron_job),
                )
            }
            None => {
                let has_like = Mark::of_run(run).is_some_and(|mark| routine.has_seen(mark, run.started));
                (format!("{} {}", run.resource, run.started.as_second() / 10), has_like)
            }
        };
        let facts = [outcome(run), also_uses(&shared_with(run), &run.resource.namespace)];
        Remark {
            quote: run.log_end.to_string(),
            time: Some(run.started),
            is_routine: is_usual && !has_migrated(run),
            ..Remark::new(id, RemarkKind::Job, run.resource.clone(), Phrase::join(facts, " "))
        }
    };
    runs.iter().map(remark).chain(unseen_jobs(around)).collect()
}

/// The runs of a failing Job are the problem itself.
fn is_new(around: &Surroundings<'_, '_>, run: &Run) -> bool {
    let is_related = |object: &ResourceRef| around.related.contains(object);
    let has_run_since = run.state == RunState::Running || run.end() >= around.since;
    if !has_run_since || is_related(&run.resource) || run.schedule().is_some_and(|it| is_related(&it)) {
        return false;
    }
    let first = around.first_undone().filter(|it| it.time > Some(run.end()));
    run.state == RunState::Running || first.is_none_or(|change| !around.is_of_earlier_deploy(run, change))
}

/// Returns whether a CronJob is older than the change, and has since got at most a new image.
fn is_usual_schedule(around: &Surroundings<'_, '_>, cron_job: &ResourceRef) -> bool {
    let is_old = around
        .cluster
        .find_metadata(cron_job)
        .is_some_and(|it| !around.is_recent(created(it)));
    let of_jobs = around.index.workload(cron_job).map(|it| rollouts(around.index, it));
    let mut changes = around.cluster.observed_changes.iter().chain(of_jobs.iter().flatten());
    let is_edit = |it: &Change| !it.is_of_image() && !it.is_of_template_metadata();
    is_old && !changes.any(|it| it.resource == *cron_job && around.is_recent(it.time) && is_edit(it))
}

/// Only its Events tell of a Job that was deleted or replaced before any diagnosis.
fn unseen_jobs(around: &Surroundings<'_, '_>) -> Vec<Remark> {
    let namespaces = around.namespaces();
    let seen = runs::find(around.cluster, |run| {
        namespaces.contains(run.resource.namespace.as_str())
    });
    let mut remarks = Vec::new();
    for event in around.index.cluster.trusted_events() {
        if !has_reason(event, &["SuccessfulCreate"]) || !around.is_recent(first_time(event)) {
            continue;
        }
        let (job, time) = (event_evidence(event).object, first_time(event));
        let has_begun = |run: &Run| time.is_none_or(|time| run.started.duration_since(time) <= TIME_TOLERANCE);
        let is_known = seen.iter().any(|run| run.resource == job && has_begun(run));
        let is_suspended = around.cluster.jobs.find(&job).is_some() && seen.iter().all(|run| run.resource != job);
        let deploy = time.and_then(|time| around.deploys().near(&job.namespace, time));
        let first = around.crossed().next();
        let is_earlier = deploy.zip(first).is_some_and(|(own, first)| {
            own.end() < first.start && time.is_some_and(|time| own.end().duration_since(time) >= -MARGIN)
        });
        if job.kind == "Job" && !is_known && !is_suspended && !is_earlier && !is_scheduled(&job.name) {
            let name = around.quote(&job.namespace, &job.name);
            let source = phrase!("Job {name} has run. Opsdeck has not seen what it used.");
            remarks.push(Remark {
                time,
                ..Remark::new(job.to_string(), RemarkKind::Job, job, source)
            });
        }
    }
    remarks
}

fn outcome(run: &Run) -> Phrase {
    let (kind, _, name) = run.resource.key();
    match run.state {
        RunState::Running => phrase!("{kind} {name} has started."),
        RunState::Completed(Some(end)) => {
            let seconds = end.duration_since(run.started).as_secs().max(0);
            phrase!("{kind} {name} ran for {seconds} s, and completed.")
        }
        RunState::Completed(None) => phrase!("{kind} {name} has completed."),
        RunState::Failed(_) => phrase!("{kind} {name} has failed."),
        RunState::Deleted => phrase!("{kind} {name} has run, and was deleted."),
    }
}

/// The readers of a remark need not have rights in a third namespace.
fn also_uses(shared: &BTreeSet<ResourceRef>, namespace: &str) -> Phrase {
    let visible = shared
        .iter()
        .filter(|it| it.namespace.is_empty() || it.namespace == namespace);
    let names = visible
        .take(MAX_NAMED_OBJECTS)
        .map(|it| format!("{} {}", it.kind, it.name));
    let names = names.collect::<Vec<_>>().join(", ");
    if names.is_empty() {
        return phrase!("It calls the same Service.");
    }
    phrase!("It also uses {names}.")
}

pub(super) fn init_containers(around: &Surroundings<'_, '_>, routine: &Routine<'_, '_, '_>) -> Vec<Remark> {
    let mut remarks = Vec::new();
    for workload in &around.workloads {
        let changes = around.rolled_out.iter().chain(&around.undone);
        let recent = changes.filter(|it| it.resource == workload.resource && around.is_recent(it.time));
        let names: BTreeSet<_> = recent.filter_map(|it| it.field.key_after("initContainers")).collect();
        remarks.extend(
            names
                .into_iter()
                .filter_map(|name| init_container(around, routine, workload, name)),
        );
    }
    remarks
}

fn init_container(
    around: &Surroundings<'_, '_>,
    routine: &Routine<'_, '_, '_>,
    workload: &Workload<'_>,
    name: &str,
) -> Option<Remark> {
    let (index, own, spec) = (around.index, &workload.resource, workload.spec()?);
    let mut steps = spec
        .init_containers
        .iter()
        .flatten()
        .filter(|it| it.restart_policy.is_none());
    let step = steps.find(|it| it.name == name)?;
    let pods = workload
        .pods
        .iter()
        .filter(|pod| around.is_recent(created(&pod.metadata)));
    let runs = pods.flat_map(|pod| containers(pod)).filter(|it| it.status.name == name);
    // The first pod of a revision does the work, and leaves none to the others.
    let first =
        (runs.filter(|it| it.is_running() || it.terminated().is_some())).min_by_key(|it| created(&it.pod.metadata))?;

    let mut shared = access_of_containers(index, own, spec, std::slice::from_ref(step));
    let of_main = &access_of_containers(index, own, spec, &spec.containers) | &store_addresses(index, workload);
    shared.retain(|it| of_main.contains(it));
    if shared.is_empty() {
        return None;
    }
    let fact = phrase!(
        "The new or changed init container {name} of {} {} has run.",
        own.kind,
        own.name
    );
    let (quote, time) = (
        log_end(around.cluster, &first.reference()),
        created(&first.pod.metadata),
    );
    let has_like = Mark::of_log(name, &quote)
        .zip(time)
        .is_some_and(|(mark, time)| routine.has_seen(mark, time));
    let migrations = migrations::find(around.cluster, |it| it == own.namespace);
    let has_migrated = migrations.iter().any(|it| it.container == first.reference());
    let source = Phrase::join([fact, also_uses(&shared, &own.namespace)], " ");
    Some(Remark {
        quote,
        time,
        is_routine: has_like && !has_migrated,
        ..Remark::new(
            format!("init container {name} of {own}"),
            RemarkKind::InitContainer,
            own.clone(),
            source,
        )
    })
}
