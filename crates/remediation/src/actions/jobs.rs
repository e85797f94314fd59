//! Actions on Jobs and CronJobs.

use super::{Edit, Input, workloads::set_title};
use crate::{
    Check, Refusal,
    draft::Builder,
    object::{Object as _, put, put_entry, remove_job_identity},
    reads::{Stop, refuse},
    revisions::Revision,
};
use opsdeck_api::{Phrase, phrase};
use serde_json::{Value, json};

fn has_finished(job: &Value) -> bool {
    job.condition("Complete").is_some() || job.condition("Failed").is_some()
}

fn require_unfinished(job: &Value) -> Result<(), Refusal> {
    match has_finished(job) {
        true => refuse(phrase!(
            "{} has ended, so a change has no effect. Use RetryJob.",
            job.label()
        )),
        false => Ok(()),
    }
}

fn require_failed(job: &Value) -> Result<(), Refusal> {
    match job.condition("Failed") {
        Some(_) => Ok(()),
        None => refuse(phrase!("{} has not failed.", job.label())),
    }
}

pub(super) fn set_fields(object: &mut Value, input: Input<'_>) -> Result<Phrase, Refusal> {
    require_unfinished(object)?;
    let values = input.write_fields(object);
    Ok(set_title(object, &values))
}

pub(super) fn suspend(object: &mut Value, _: Input<'_>) -> Result<Phrase, Refusal> {
    require_unfinished(object)?;
    put(object, "spec.suspend", true);
    Ok(phrase!("Suspend {}", object.label()))
}

pub(super) fn resume(object: &mut Value, _: Input<'_>) -> Result<Phrase, Refusal> {
    require_unfinished(object)?;
    put(object, "spec.suspend", false);
    Ok(phrase!("Resume {}", object.label()))
}

pub(super) fn retry(job: &mut Value, _: Input<'_>) -> Result<Phrase, Refusal> {
    require_failed(job)?;
    Ok(phrase!("Run {} again", job.label()))
}

/// Creates the copy first, so that a refusal of the copy does not lose the Job.
pub(super) fn replace(builder: &mut Builder<'_>, input: Input<'_>, edit: Edit) -> Result<(), Stop> {
    let job = builder.target()?;
    if job.condition("Complete").is_some() {
        return refuse(phrase!("{} has completed.", job.label()));
    }
    let mut copy = job.clone();
    let title = edit(&mut copy, input)?;
    remove_job_identity(&mut copy);
    let name = builder.job_name(job.name(), "retry");
    let mut manifest = new_job(&name, builder.context.namespace, &copy);
    if let Some(owner) = job.controller().filter(|owner| owner.kind() == "CronJob") {
        set_cron_job(&mut manifest, owner.text("/name"), owner.text("/uid"));
    }
    builder.create(phrase!("{} as {}", title, name), manifest);
    builder.delete(&job, false, Check::Gone);
    Ok(())
}

pub(super) fn trigger(builder: &mut Builder<'_>, _: Input<'_>) -> Result<(), Stop> {
    let cron_job = builder.target()?;
    let name = builder.job_name(cron_job.name(), "manual");
    let template = cron_job.at("/spec/jobTemplate");
    let mut manifest = new_job(&name, builder.context.namespace, template);
    put(
        &mut manifest,
        "metadata.annotations",
        template.at("/metadata/annotations").clone(),
    );
    put_entry(
        &mut manifest,
        "metadata.annotations",
        "cronjob.kubernetes.io/instantiate",
        "manual",
    );
    set_cron_job(&mut manifest, cron_job.name(), cron_job.uid());
    builder.create(phrase!("Run {} now as {}", cron_job.label(), name), manifest);
    Ok(())
}

fn new_job(name: &str, namespace: &str, template: &Value) -> Value {
    let metadata = json!({"name": name, "namespace": namespace});
    let mut job = json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": template["spec"]});
    put(&mut job, "metadata.labels", template.at("/metadata/labels").clone());
    job
}

/// `blockOwnerDeletion` is left out, because it can need rights on the finalizers of the owner.
fn set_cron_job(job: &mut Value, name: &str, uid: &str) {
    let owner = json!({"apiVersion": "batch/v1", "kind": "CronJob", "name": name, "uid": uid, "controller": true});
    put(job, "metadata.ownerReferences", vec![owner]);
}

pub(super) fn delete_failed(builder: &mut Builder<'_>, _: Input<'_>) -> Result<(), Stop> {
    let job = builder.target()?;
    require_failed(&job)?;
    builder.delete(&job, false, Check::Gone);
    Ok(())
}

/// Deletes the Jobs of another template whose containers cannot start. They would never end.
pub(super) fn delete_stuck(builder: &mut Builder<'_>, cron_job: &Value) -> Result<(), Stop> {
    builder.no_undo = Some("Jobs that cannot start are deleted");
    for job in builder.objects.owned(cron_job, "Job")? {
        if has_finished(job) || job.is_terminating() || Revision::of(job).has_template_of(cron_job) {
            continue;
        }
        let pods = builder.objects.pods(job)?;
        if !pods.is_empty() && pods.iter().all(|pod| cannot_start(pod)) {
            builder.delete(job, false, Check::Gone);
        }
    }
    Ok(())
}

fn cannot_start(pod: &Value) -> bool {
    const STARTING: [&str; 3] = ["", "ContainerCreating", "PodInitializing"];
    let lists = ["/status/initContainerStatuses", "/status/containerStatuses"];
    let mut statuses = lists.into_iter().flat_map(|list| pod.items(list));
    pod.has_item("/status/conditions", "reason", "Unschedulable")
        || statuses.any(|status| !STARTING.contains(&status.text("/state/waiting/reason")))
}

pub(super) fn delete_active(builder: &mut Builder<'_>, _: Input<'_>) -> Result<(), Stop> {
    let cron_job = builder.target()?;
    let mut jobs = builder.objects.owned(&cron_job, "Job")?;
    jobs.retain(|job| !has_finished(job) && !job.is_terminating());
    if jobs.is_empty() {
        return refuse(phrase!("{} has no running Job.", cron_job.label()));
    }
    for job in jobs {
        builder.delete(job, false, Check::Gone);
    }
    Ok(())
}
