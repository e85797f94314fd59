//! The Jobs and init containers that have run with access to the data of a workload.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Container, PodSpec, PodTemplateSpec};
use opsdeck_api::{Phrase, phrase, remark::RemarkKind};

use crate::{
    facts::{
        Index, Workload,
        config::used_config,
        event::{event_evidence, first_time, has_reason},
        managers::last_write,
        metadata::created,
        pod::containers,
        runs::{self, Run, RunState, is_scheduled, log_end},
        stores::is_store,
    },
    graph::{Relation, data::shared_paths, errors::is_host},
    model::{ResourceRef, remark::Remark},
    remedies::surroundings::Surroundings,
};

const MAX_NAMED_OBJECTS: usize = 3;

pub(super) fn jobs(around: &Surroundings<'_, '_>) -> Vec<Remark> {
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
    let runs = runs::find(around.cluster, |run| {
        is_new(around, run) && !shared_with(run).is_empty()
    });
    let remark = |run: &Run| Remark {
        source: Phrase::join(
            [outcome(run), also_uses(&shared_with(run), &run.resource.namespace)],
            " ",
        ),
        quote: run.log_end.to_string(),
        time: Some(run.started),
        ..job_remark(&run.resource)
    };
    runs.iter().map(remark).chain(unseen_jobs(around)).collect()
}

/// A run by an unchanged schedule is routine, and the runs of a failing Job are the problem itself.
fn is_new(around: &Surroundings<'_, '_>, run: &Run) -> bool {
    let is_routine = run.schedule().is_some_and(|cron_job| {
        let metadata = around.cluster.find_metadata(&cron_job);
        let written = metadata.and_then(|it| last_write("CronJob", it).or(created(it)));
        around.related.contains(&cron_job) || !around.is_recent(written)
    });
    let has_run_since = match run.state {
        RunState::Running => true,
        RunState::Completed(end) | RunState::Failed(end) => end.unwrap_or(run.started) >= around.since,
        RunState::Deleted => run.started >= around.since,
    };
    has_run_since && !is_routine && !around.related.contains(&run.resource)
}

/// Only its Events tell of a Job that was deleted before any diagnosis.
fn unseen_jobs(around: &Surroundings<'_, '_>) -> Vec<Remark> {
    let seen = &around.cluster.past.runs;
    let mut remarks = Vec::new();
    for event in around.index.cluster.trusted_events() {
        if !has_reason(event, &["SuccessfulCreate"]) || !around.is_recent(first_time(event)) {
            continue;
        }
        let job = event_evidence(event).object;
        let is_known = around.cluster.jobs.find(&job).is_some() || seen.iter().any(|run| run.resource == job);
        if job.kind == "Job" && !is_known && !is_scheduled(&job.name) {
            let name = around.quote(&job.namespace, &job.name);
            remarks.push(Remark {
                source: phrase!("Job {name} has run. Opsdeck has not seen what it used."),
                time: first_time(event),
                ..job_remark(&job)
            });
        }
    }
    remarks
}

fn job_remark(job: &ResourceRef) -> Remark {
    Remark {
        id: job.to_string(),
        kind: RemarkKind::Job,
        object: job.clone(),
        source: Phrase::default(),
        quote: String::new(),
        quotes_config_map: false,
        time: None,
    }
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

pub(super) fn init_containers(around: &Surroundings<'_, '_>) -> Vec<Remark> {
    let mut remarks = Vec::new();
    for workload in &around.workloads {
        let changes = around.rolled_out.iter().chain(&around.undone);
        let recent = changes.filter(|it| it.resource == workload.resource && around.is_recent(it.time));
        let names: BTreeSet<_> = recent.filter_map(|it| it.field.key_after("initContainers")).collect();
        remarks.extend(
            names
                .into_iter()
                .filter_map(|name| init_container(around, workload, name)),
        );
    }
    remarks
}

fn init_container(around: &Surroundings<'_, '_>, workload: &Workload<'_>, name: &str) -> Option<Remark> {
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
    Some(Remark {
        id: format!("init container {name} of {own}"),
        kind: RemarkKind::InitContainer,
        object: own.clone(),
        source: Phrase::join([fact, also_uses(&shared, &own.namespace)], " "),
        quote: log_end(around.cluster, &first.reference()),
        quotes_config_map: false,
        time: created(&first.pod.metadata),
    })
}

/// Returns all that leads to the data of a workload.
fn data_access(index: &Index<'_>, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
    let mut all = &access(index, workload) | &store_addresses(index, workload);
    all.extend(index.data_of(workload));
    all
}

fn store_addresses(index: &Index<'_>, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
    let mut stores = index.possible_stores(workload);
    if is_store(workload) {
        stores.push(workload.resource.clone());
    }
    let services = stores
        .iter()
        .filter_map(|it| index.workload(it))
        .flat_map(|it| &it.services);
    services.map(|it| ResourceRef::of(*it)).collect()
}

/// Returns the Secrets, claims, paths, Services and hosts in the pod template of a workload.
fn access(index: &Index<'_>, workload: &Workload<'_>) -> BTreeSet<ResourceRef> {
    let namespace = &workload.resource.namespace;
    let mut all: BTreeSet<_> = used_config(workload).filter(|it| it.kind == "Secret").collect();
    let called = index
        .needs_of(workload, Relation::Calls)
        .into_iter()
        .map(|edge| edge.to);
    all.extend(called.filter(|it| it.kind == "Service" || is_host(it)));
    all.extend(shared_paths(workload).map(|path| ResourceRef::new("path", namespace, path)));
    let volumes = workload.spec().and_then(|it| it.volumes.as_deref()).unwrap_or_default();
    let claims = volumes
        .iter()
        .filter_map(|it| Some(&it.persistent_volume_claim.as_ref()?.claim_name));
    // A mount without a volume is that of a claim template.
    let mounts = workload.containers().flat_map(|it| it.volume_mounts.iter().flatten());
    let templates = mounts
        .map(|it| &it.name)
        .filter(|name| volumes.iter().all(|it| it.name != **name));
    all.extend(
        claims
            .chain(templates)
            .map(|name| ResourceRef::new("PersistentVolumeClaim", namespace, name)),
    );
    all
}

fn access_of_spec(index: &Index<'_>, object: &ResourceRef, spec: PodSpec) -> BTreeSet<ResourceRef> {
    let template = PodTemplateSpec {
        metadata: None,
        spec: Some(spec),
    };
    let workload = Workload {
        resource: object.clone(),
        template: Some(&template),
        ..Workload::default()
    };
    access(index, &workload)
}

fn access_of_containers(
    index: &Index<'_>,
    object: &ResourceRef,
    pod: &PodSpec,
    containers: &[Container],
) -> BTreeSet<ResourceRef> {
    let mounts = containers.iter().flat_map(|it| it.volume_mounts.iter().flatten());
    let mounted: BTreeSet<_> = mounts.map(|it| &it.name).collect();
    let volumes = pod.volumes.iter().flatten().filter(|it| mounted.contains(&it.name));
    let spec = PodSpec {
        containers: containers.to_vec(),
        volumes: Some(volumes.cloned().collect()),
        ..PodSpec::default()
    };
    access_of_spec(index, object, spec)
}
