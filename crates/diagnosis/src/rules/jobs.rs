//! Jobs and single pods that fail.

mod schedule;
mod sidecars;
mod unread;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::batch::v1::{CronJob, Job};
use opsdeck_api::{Phrase, phrase};

pub use self::schedule::next_run;
use super::{logs, runtime};
use crate::{
    facts::{
        Index, PodContext, Workload,
        event::{event_evidence, event_message, event_time},
        job::{condition, has_ended, wants_pods},
        lean::Pod,
        metadata::{self, controller, name, namespace},
        pod::{ContainerView, containers, failure_reason, newest, not_ready_since, phase, status_evidence},
    },
    model::{Cause, Evidence, Fix, Remedy, ResourceRef, Severity, Symptom},
};

/// A failed Job is reported for this long.
const FAILED_JOB_TTL: SignedDuration = SignedDuration::from_hours(24);
/// A failed pod without an owner is reported for this long. Many of them were started for a test.
const FAILED_POD_TTL: SignedDuration = SignedDuration::from_hours(1);
/// The default of `backoffLimit`. Some Jobs allow thousands of tries, so more are not waited for.
const MAX_RETRIES: i32 = 6;
/// A Job that has failed more often has had its retries.
const MAX_FAILED_TRIES: i32 = 2;
/// Part of the name of a Job that is a retry itself.
const RETRY_INFIX: &str = "-retry-";

/// The failure of a Job, as its status tells it.
struct Failure<'a> {
    job: &'a Job,
    problem: Phrase,
    message: Option<&'a str>,
    time: Option<Timestamp>,
}

pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let mut symptoms: Vec<Symptom> = failures(index).map(|failure| explain(index, &failure)).collect();
    for cron_job in index.cluster.cron_jobs.iter() {
        symptoms.extend(schedule::check(index, cron_job).or_else(|| check_deleted_job(index, cron_job)));
    }
    symptoms.extend(sidecars::check(index));
    symptoms.extend(unread::check(index));
    let workloads = index.workloads.iter();
    symptoms.extend(workloads.filter_map(|workload| check_single_pod(index, workload)));
    symptoms
}

/// Returns whether the failures of a pod are normal, because its Job will try again.
pub(super) fn has_tries(pod: &PodContext<'_, '_>) -> bool {
    let mut jobs = pod.index.jobs(&pod.workload.resource).iter();
    jobs.any(|job| is_pod_of(pod.pod, job) && !has_ended(job))
        && pod
            .containers()
            .all(|container| container.status.restart_count <= MAX_RETRIES)
}

/// Returns the pods of one of the Jobs of a workload.
pub(super) fn pods<'a>(workload: &Workload<'a>, job: &Job) -> impl Iterator<Item = &'a Pod> {
    workload.pods.iter().copied().filter(move |pod| is_pod_of(pod, job))
}

fn is_pod_of(pod: &Pod, job: &Job) -> bool {
    metadata::owner("Pod", &pod.metadata) == Some(("Job", name(&job.metadata)))
}

/// Returns the pods whose logs explain the failures that are reported.
pub(crate) fn failed_pods<'a>(index: &Index<'a>) -> impl Iterator<Item = &'a Pod> {
    let of_jobs = failures(index).filter_map(|failure| Some(last_failed_pod(index, failure.job)?.pod));
    let workloads = index.workloads.iter();
    of_jobs.chain(workloads.filter_map(|workload| Some(failed_single_pod(index, workload)?.0)))
}

/// Returns at most one failure for each owner of Jobs.
fn failures<'a>(index: &Index<'a>) -> impl Iterator<Item = Failure<'a>> {
    // Older Jobs keep their state for ever.
    let mut last: BTreeMap<ResourceRef, &'a Job> = BTreeMap::new();
    let jobs = index.cluster.jobs.iter();
    for job in jobs.filter(|job| has_ended(job) || failed_tries(job).is_some()) {
        let latest = last.entry(owner(job)).or_insert(job);
        if latest.metadata.creation_timestamp < job.metadata.creation_timestamp {
            *latest = job;
        }
    }
    last.into_values().filter_map(move |job| failure(index, job))
}

fn failure<'a>(index: &Index<'_>, job: &'a Job) -> Option<Failure<'a>> {
    let job_name = name(&job.metadata);
    if let Some(tries) = failed_tries(job) {
        return Some(Failure {
            job,
            problem: phrase!("The Job {job_name} has failed {tries} times."),
            message: None,
            time: job.status.as_ref()?.start_time.as_ref().map(|time| time.0),
        });
    }
    let failed = condition(job, "Failed")?;
    let time = failed.last_transition_time.as_ref().map(|time| time.0);
    let problem = match failed.reason.as_deref() {
        Some("DeadlineExceeded") => phrase!("The Job {job_name} failed. It did not end within its time limit."),
        _ => phrase!("The Job {job_name} failed."),
    };
    time.is_none_or(|time| index.age(time) <= FAILED_JOB_TTL)
        .then_some(Failure {
            job,
            problem,
            message: failed.message.as_deref(),
            time,
        })
}

/// Returns the number of failed pods of a Job that still tries, if they are too many to wait.
fn failed_tries(job: &Job) -> Option<i32> {
    let status = job.status.as_ref()?;
    let parallelism = job.spec.as_ref().and_then(|spec| spec.parallelism).unwrap_or(1);
    let has_no_success = status.succeeded.unwrap_or(0) == 0;
    status
        .failed
        .filter(|failed| *failed > MAX_RETRIES.saturating_mul(parallelism) && has_no_success && wants_pods(job))
}

/// Returns the owner of a Job, or the Job itself.
fn owner(job: &Job) -> ResourceRef {
    match controller(&job.metadata) {
        Some(owner) => ResourceRef::of_owner(owner, namespace(&job.metadata)),
        None => ResourceRef::of(job),
    }
}

fn explain(index: &Index<'_>, failure: &Failure<'_>) -> Symptom {
    let job = failure.job;
    let pod = last_failed_pod(index, job);
    let container = pod.as_ref().and_then(|pod| failed_container(pod.pod));
    // At the deadline, the controller stops containers that have not failed.
    let is_late = condition(job, "Failed").is_some_and(|failed| failed.reason.as_deref() == Some("DeadlineExceeded"));
    let mut symptom = match pod.as_ref().zip(container) {
        Some((pod, container)) if !is_late || container.status.restart_count > 0 || container.is_out_of_memory() => {
            explain_container(pod, &container, &failure.problem, Cause::JobFailed)
        }
        _ => {
            let deadline = job.spec.as_ref().and_then(|spec| spec.active_deadline_seconds);
            let advice = match deadline.filter(|_| is_late) {
                Some(seconds) => phrase!(
                    "Find out why the Job takes longer than {seconds} s, or raise activeDeadlineSeconds. Then start \
                     it again."
                ),
                None => "Find the reason, then start the Job again.".into(),
            };
            let fix = Fix::new(advice).describe(&ResourceRef::of(job));
            Symptom::new(Cause::JobFailed, owner(job), Severity::Medium, &failure.problem)
                .evidence(pod.as_ref().and_then(|pod| status_evidence(pod.pod)))
                .evidence(last_log(index, job))
                .fix(fix)
        }
    };
    symptom.severity = Severity::Medium;
    let retry = retry(job, &symptom);
    symptom.fix = symptom.fix.map(|fix| fix.remedies(retry));
    let status = failure
        .message
        .map(|message| Evidence::status(ResourceRef::of(job), message).at(failure.time));
    symptom.since(failure.time).evidence(status)
}

/// Runs a Job without an owner again, if it has given up after a failure that can be temporary.
fn retry(job: &Job, symptom: &Symptom) -> Option<Remedy> {
    let can_be_transient = match symptom.cause {
        Cause::JobFailed => job.status.as_ref()?.failed.unwrap_or(0) <= MAX_FAILED_TRIES,
        cause => matches!(cause, Cause::DatabaseUnreachable | Cause::DatabaseConnectionsExhausted),
    };
    let has_given_up = condition(job, "Failed")?.reason.as_deref() == Some("BackoffLimitExceeded");
    let job = ResourceRef::of(job);
    (can_be_transient && has_given_up && symptom.resource == job && !job.name.contains(RETRY_INFIX))
        .then_some(Remedy::RetryJob { job })
}

/// Explains a failed container. `cause` applies if neither status nor log tell a better one.
fn explain_container(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    problem: &Phrase,
    cause: Cause,
) -> Symptom {
    let name = &container.status.name;
    let resource = pod.workload.resource.clone();
    let log = logs::deciding_line(pod.index, container);
    if container.is_out_of_memory() {
        let limit = container.limit("memory");
        let limit = limit.map_or_else(Phrase::default, |limit| phrase!(" at its limit of {limit}"));
        let detail = phrase!("{problem} Its container {name} ran out of memory{limit}.");
        let fix = match container.limit("memory") {
            Some(_) if resource.kind == "CronJob" => runtime::raise_memory_limit(pod, container),
            _ => Fix::new(phrase!("Raise the memory limit of {name}.")).edit(&resource),
        };
        return Symptom::new(Cause::OutOfMemory, resource, Severity::Medium, detail)
            .evidence([container.status_evidence("OOMKilled")])
            .evidence(log)
            .fix(fix);
    }
    let exit_code = container.terminated().map_or(0, |ended| ended.exit_code);
    let detail = phrase!("{problem} Its container {name} terminated with exit code {exit_code}.");
    logs::explain(pod, container, &detail).unwrap_or_else(|| {
        let advice = match log {
            Some(_) => "Correct the error in the log, then run it again.".into(),
            None => (pod.index.cluster.log_state(&container.reference()))
                .note_on_log("Find the reason in the log, then run it again."),
        };
        let known = log
            .as_ref()
            .and_then(|log| logs::fix_for_line(pod, container, &log.text));
        let fix = known.unwrap_or_else(|| Fix::new(advice).command(logs::command(container)));
        Symptom::new(cause, resource, Severity::Medium, detail)
            .evidence(log)
            .fix(fix)
    })
}

/// Returns the newest pod of a Job with a failure.
fn last_failed_pod<'i, 'a>(index: &'i Index<'a>, job: &Job) -> Option<PodContext<'i, 'a>> {
    let workload = index.workload(&owner(job))?;
    let failed = pods(workload, job).filter(|pod| phase(pod) == "Failed" || failed_container(pod).is_some());
    let pod = newest(failed)?;
    Some(PodContext { index, workload, pod })
}

/// Returns the log of the last failure of any Job with the same owner. With the restart policy
/// OnFailure, the controller deletes the pods of a failed Job.
fn last_log(index: &Index<'_>, job: &Job) -> Option<Evidence> {
    let pods = index.workload(&owner(job))?.pods.iter();
    let failed = pods.filter_map(|pod| failed_container(pod));
    let container = failed.max_by_key(|container| container.pod.metadata.creation_timestamp.clone())?;
    logs::deciding_line(index, &container)
}

/// Returns the container that has made a pod fail.
fn failed_container(pod: &Pod) -> Option<ContainerView<'_>> {
    let failed = containers(pod).filter(|container| {
        let exit_code = container.terminated().map_or(0, |ended| ended.exit_code);
        // The kubelet stops the sidecars when the other containers have ended.
        let was_stopped = container.is_native_sidecar() && matches!(exit_code, 137 | 143);
        exit_code != 0 && (!was_stopped || container.is_out_of_memory())
    });
    failed.min_by_key(|container| (container.is_native_sidecar(), !container.is_out_of_memory()))
}

/// Reports a CronJob whose last Job has failed and was deleted, by a TTL or a history limit of 0.
fn check_deleted_job(index: &Index<'_>, cron_job: &CronJob) -> Option<Symptom> {
    let resource = ResourceRef::of(cron_job);
    let event = index.event(&resource, "SawCompletedJob")?;
    // "Saw completed job: report-2901, condition: Failed"
    let (job_name, result) = event_message(event)
        .strip_prefix("Saw completed job: ")?
        .split_once(", ")?;
    let succeeded = cron_job
        .status
        .as_ref()
        .and_then(|status| status.last_successful_time.as_ref());
    let is_over = succeeded.is_some_and(|succeeded| Some(succeeded.0) >= event_time(event));
    if !result.ends_with("Failed") || is_over || index.jobs(&resource).iter().any(|job| name(&job.metadata) == job_name)
    {
        return None;
    }
    let detail = phrase!("The Job {job_name} failed. Its pods cannot be checked.");
    let fix =
        Fix::new("Keep failed Jobs long enough to check them: see failedJobsHistoryLimit and ttlSecondsAfterFinished.")
            .describe(&resource);
    let symptom = Symptom::new(Cause::JobFailed, resource, Severity::Medium, detail);
    Some(
        symptom
            .since(event_time(event))
            .evidence([event_evidence(event)])
            .fix(fix),
    )
}

/// Returns whether a recording has only selected pods, and not their workload. Somebody suspects
/// those pods, and nothing shows that others have replaced them.
fn is_singled_out(index: &Index<'_>, workload: &Workload<'_>) -> bool {
    let is_unread = workload.metadata.is_none() || workload.resource.kind == "Pod";
    is_unread && !index.cluster.pods.is_known_in(&workload.resource.namespace)
}

/// Returns a pod without any owner that has failed lately, and its failed container.
fn failed_single_pod<'a>(index: &Index<'_>, workload: &Workload<'a>) -> Option<(&'a Pod, ContainerView<'a>)> {
    let is_suspected = workload.pods.len() == 1 && !workload.is_batch() && is_singled_out(index, workload);
    let pod = *workload
        .pods
        .first()
        .filter(|_| workload.resource.kind == "Pod" || is_suspected)?;
    let has_owner = pod.metadata.owner_references.iter().flatten().next().is_some();
    let is_old = not_ready_since(pod).is_some_and(|since| index.age(since) > FAILED_POD_TTL);
    // Other rules explain the pods that their node has stopped.
    if phase(pod) != "Failed" || failure_reason(pod).is_some() || ((has_owner || is_old) && !is_suspected) {
        return None;
    }
    Some((pod, failed_container(pod)?))
}

fn check_single_pod<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Option<Symptom> {
    let (pod, container) = failed_single_pod(index, workload)?;
    let context = PodContext { index, workload, pod };
    let mut symptom = explain_container(&context, &container, &"The pod failed.".into(), Cause::PodFailed);
    symptom.severity = Severity::Medium;
    Some(symptom.since(not_ready_since(pod)))
}
